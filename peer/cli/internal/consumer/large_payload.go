package consumer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/internal/format/parts"
)

const (
	// partsWithin is how long the command waits for parts that have not reached its peer yet, as an
	// MQTT subscriber does. After that, the message is discarded.
	partsWithin = 5 * time.Second
	partsEvery  = time.Second
)

// fetchPayload returns the input for the command. If m stands for a large MQTT payload that the peer
// cannot supply, the result lost says why, and the command must not run. Any err ends the reader.
func (h *handler) fetchPayload(ctx context.Context, m *api.Message) (payload []byte, lost, err error) {
	if parts.ManifestIn(m.AllHeaders()).Count == 0 {
		return m.Payload(), nil, nil
	}
	for waited := time.Duration(0); ; waited += partsEvery {
		err = h.conn.Retry(ctx, func(peer *api.Client) (err error) {
			lost = nil
			payload, err = peer.WholePayload(ctx, m)
			if errors.Is(err, api.ErrPartsMissing) || errors.Is(err, errors.ErrUnsupported) {
				lost = err
				return nil
			}
			return err
		})
		if err != nil || !errors.Is(lost, api.ErrPartsMissing) || !expectsParts(m) || waited >= partsWithin {
			return payload, lost, err
		}
		if err := sleep(ctx, partsEvery); err != nil {
			return nil, nil, err
		}
	}
}

// expectsParts reports whether missing parts of m may still arrive. They do not travel with a
// placeholder that another publisher has sent again, for example by an import.
func expectsParts(m *api.Message) bool {
	origin, _, _ := wire.ParseMessageID(m.ID)
	originOfParts, _, _ := wire.ParseMessageID(parts.ManifestIn(m.AllHeaders()).Last)
	return !m.Transient && (m.Current || origin == originOfParts)
}

// discardUnread discards a message whose payload is lost, as if its attempts were used up.
func (h *handler) discardUnread(ctx context.Context, m *api.Message, lost error, log *slog.Logger) (outcome, error) {
	if replaced, err := h.isReplaced(ctx, m); replaced || err != nil {
		return skipped, err
	}
	h.lostPayload()
	failure := fmt.Errorf("%w: %w", errNoPayload, lost)
	h.failed(m, failureOf(m, failure, ""))
	h.tellFailure(ctx, m, failure, true, "", log)
	return h.endFailed(ctx, m, failure, log)
}

var errNoPayload = errors.New("the command was not run")
