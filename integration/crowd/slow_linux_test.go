package crowd

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

// These clients transfer large bodies so slowly that none finishes before crowd.finish is called.
// So a fast client that has finished earlier has not waited for them.

const (
	// trickleEvery is the pause of a slow client.
	trickleEvery = 250 * time.Millisecond
	// A slow upload sends openingStep bytes at a time until it has sent openingBytes, which need
	// shared memory. Each further step sends one byte, so that it never ends.
	openingStep  = 16 << 10
	openingBytes = 112 << 10
	// maxRefusals is how often an upload may be refused.
	maxRefusals = 10
)

// slowBody trickles a text until it gets a token from crowd.hurry.
type slowBody struct {
	text  []byte
	sent  int
	ready int // ready is how many bytes need no further wait.
	hurry <-chan struct{}
}

func (c *crowd) slowly(text []byte) *slowBody { return &slowBody{text: text, hurry: c.hurry} }

func (b *slowBody) Read(p []byte) (int, error) {
	if len(b.text) == 0 {
		return 0, io.EOF
	}
	if b.ready == 0 {
		select {
		case <-b.hurry:
			b.ready = len(b.text)
		case <-time.After(trickleEvery):
			b.ready = max(min(openingStep, openingBytes-b.sent), 1)
		}
	}
	n := copy(p, b.text[:b.ready])
	b.text = b.text[n:]
	b.sent += n
	b.ready -= n
	return n, nil
}

// finish lets the slow uploads end one after another, and waits for all clients.
func (c *crowd) finish() {
	done := make(chan struct{})
	go func() {
		c.reading.Wait()
		close(done)
	}()
	for ; ; time.Sleep(trickleEvery) {
		select {
		case c.hurry <- struct{}{}:
		case <-done:
			return
		}
	}
}

// untilAccepted repeats an upload for as long as the peer refuses it in the documented way.
func (c *crowd) untilAccepted(upload func() (refused bool, err error)) error {
	for refusals := 0; ; refusals++ {
		refused, err := upload()
		if !refused || refusals == maxRefusals {
			return err
		}
		c.refusals.Add(1)
		time.Sleep(time.Second)
	}
}

func sendBatch(body io.Reader) (refused bool, err error) {
	answer, err := request("POST", apiAddr, "/publish/lines?topic=readings", body)
	if err == nil && !bytes.Contains(answer, fmt.Appendf(nil, `"count":%d`, batchLines)) {
		err = fmt.Errorf("a batch gets %s", answer)
	}
	return err != nil && strings.Contains(err.Error(), "no line of this batch was published"), err
}

func (c *crowd) slowBatchSender(_ int, connected func()) error {
	connected()
	return c.untilAccepted(func() (bool, error) { return sendBatch(c.slowly(fullBatch)) })
}

// slowCamera uploads a picture. MQTT 3.1.1 can refuse that only by closing the connection.
func (c *crowd) slowCamera(number int, connected func()) error {
	upload := packet.Append(nil, &packet.Packet{Type: packet.Publish, ID: 1, QoS: 1, Topic: "archive", Payload: picture}, packet.V311)
	return c.untilAccepted(func() (bool, error) {
		d, err := dialMQTT(staying, fmt.Sprint("slow-camera-", number), false)
		if err != nil {
			return false, err
		}
		defer func() { _ = d.Close() }()
		connected()
		_, err = io.Copy(d, c.slowly(upload))
		if err = cmp.Or(err, d.await(packet.Puback)); err != nil {
			return true, fmt.Errorf("a slow camera: %w", err)
		}
		return false, nil
	})
}

// slowViewer reads a frame that no other client gets, at 8 KiB a second.
func (c *crowd) slowViewer(number int, _ func()) error {
	d, err := c.subscriber(fmt.Sprint("slow-viewer-", number), fmt.Sprint("frames/", number), 0)
	if err != nil {
		return err
	}
	go func() {
		for step := make([]byte, 2<<10); ; time.Sleep(trickleEvery) {
			if _, err := d.Read(step); err != nil {
				return
			}
		}
	}()
	return nil
}
