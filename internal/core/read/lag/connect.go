package lag

import (
	"encoding/json"
	"slices"

	"hearsay/internal/core/member/presence"
)

// Each reader name has one stored record. Two connected readers with the same name would overwrite each other's record. So each
// reader also attaches its record to its presence token, which ends when the reader disconnects.

// TokenData returns the record as the data for a presence token. If the record is too large, TokenData omits the position,
// and the reader is listed without its backlog.
func (r *Record) TokenData() []byte {
	if text := r.Text(); len(text) <= presence.MaxData {
		return text
	}
	short := Record{Peer: r.Peer, Failure: r.Failure}
	return short.Text()
}

// Connect uses the presence tokens to set Connected in each record. If several connected readers share a name, the result has
// one record for each of them. Connect modifies records, since a copy of 100,000 sessions is large.
func Connect(records []Record, tokens []presence.Token) []Record {
	byName := map[string][]presence.Token{}
	for _, t := range tokens {
		byName[t.Name] = append(byName[t.Name], t)
	}
	for i := len(records) - 1; i >= 0; i-- {
		r := &records[i]
		held := byName[r.Token()]
		r.Connected = len(held) > 0
		if r.MQTT || !r.Connected {
			continue
		}
		r.Shared = len(held) > 1
		var holders []Record
		for _, t := range held {
			holders = append(holders, r.ofHolder(t))
		}
		records = slices.Replace(records, i, i+1, holders...)
	}
	return records
}

// ofHolder returns the record of the reader that holds t, a presence token for r's name.
func (r *Record) ofHolder(t presence.Token) Record {
	own := Record{Name: r.Name, Topics: r.Topics, Connected: true, Shared: r.Shared, Peer: t.PeerName}
	switch {
	case json.Unmarshal(t.Data, &own) == nil:
	case !r.Shared || r.Peer == t.PeerName:
		return *r
	default: // the token has no position yet, and the stored position belongs to the other reader
		own.Filters = r.Filters
	}
	return own
}
