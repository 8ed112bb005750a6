package lag

import (
	"encoding/json"

	"hearsay/internal/presence"
)

// A name has one record, which two connected readers of that name would overwrite in turn. So each of them also has its record as
// the data of its token, which ends with its connection.

// TokenData is the record for a token. If that has no room for it, the reader is listed without a count.
func (r *Record) TokenData() []byte {
	if text := r.Text(); len(text) <= presence.MaxData {
		return text
	}
	short := Record{Peer: r.Peer, Failure: r.Failure}
	return short.Text()
}

// Connect says which readers are connected. A name that several hold gets a record for each.
func Connect(records []Record, tokens []presence.Token) (list []Record) {
	byName := map[string][]presence.Token{}
	for _, t := range tokens {
		byName[t.Name] = append(byName[t.Name], t)
	}
	for _, r := range records {
		held := byName[r.Token()]
		r.Connected = len(held) > 0
		if r.MQTT || !r.Connected {
			list = append(list, r)
			continue
		}
		r.Shared = len(held) > 1
		for _, t := range held {
			list = append(list, r.ofHolder(t))
		}
	}
	return list
}

// ofHolder is the record of the reader that holds a token of r's name.
func (r *Record) ofHolder(t presence.Token) Record {
	own := Record{Name: r.Name, Topics: r.Topics, Connected: true, Shared: r.Shared, Peer: t.PeerName}
	switch {
	case json.Unmarshal(t.Data, &own) == nil:
	case !r.Shared || r.Peer == t.PeerName:
		return *r
	default: // its peer is of release 0.5.0, and the stored position is the other reader's
		own.Filters = r.Filters
	}
	return own
}
