// Package crossing defines the trail of a message that has crossed bridges: which peer first published it, and which sites it
// has passed through. The package is pure.
//
// A site is one mesh, and has a random name. A trail is stored with its message, so its format must never change:
//
//	ID MILLISECONDS NAME SITE[,SITE…] VERSION [KEY]
package crossing

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

const (
	// Header is the header that contains a message's trail. MQTT clients cannot set it.
	Header = "mqtt-from"
	// MaxSites is how many sites a message may pass through before a bridge rejects it. Bridges normally detect a forwarding
	// loop by the site names in the message's Trail. This hop limit ends the loop if sites have lost their names and picked new
	// ones.
	MaxSites = 16
)

// From describes a message as it was at the site that first published it.
type From struct {
	ID   string    `json:"id"`            // the message's original ID; duplicates from a bridge have the same ID
	Name string    `json:"name"`          // the name of the peer that published the message
	Time time.Time `json:"time"`          // the publication time on the first site's clock, in whole milliseconds
	Key  string    `json:"key,omitempty"` // the idempotency key that the sender gave the message
}

// Trail is the metadata of a message that bridges have forwarded between sites: where it was first published, and its route.
type Trail struct {
	From
	Sites   []string // the sites that the message has left, in order
	Version uint64   // the value's version at the first site; 0 unless the message is kept
}

func (t *Trail) String() string {
	b := append(make([]byte, 0, 128), t.ID...)
	b = strconv.AppendInt(append(b, ' '), t.Time.UnixMilli(), 10)
	b = append(append(b, ' '), t.Name...)
	b = append(append(b, ' '), strings.Join(t.Sites, ",")...)
	b = strconv.AppendUint(append(b, ' '), t.Version, 10)
	if t.Key != "" {
		b = append(append(b, ' '), t.Key...)
	}
	return string(b)
}

// lastTime is the end of the year 9999, in milliseconds. JSON has no form for a later time.
const lastTime = 253402300799999

// Parse reads a trail, and reports whether the text is one.
func Parse(text string) (t Trail, ok bool) {
	fields := strings.SplitN(text, " ", 6)
	if len(fields) < 5 || wire.KeyText(text) != text { // MQTT could not carry such a text
		return Trail{}, false
	}
	_, _, idErr := wire.ParseMessageID(fields[0])
	ms, timeErr := strconv.ParseInt(fields[1], 10, 64)
	version, versionErr := strconv.ParseUint(fields[4], 10, 64)
	if idErr != nil || timeErr != nil || versionErr != nil || ms > lastTime || ms < -lastTime/10 || wire.CheckName(fields[2]) != nil {
		return Trail{}, false
	}
	t = Trail{From{ID: fields[0], Name: fields[2], Time: time.UnixMilli(ms).UTC()}, strings.Split(fields[3], ","), version}
	if len(fields) == 6 {
		t.Key = fields[5]
	}
	return t, true
}

// In returns the trail among a message's headers, and whether there is one.
func In(headers []wire.Header) (Trail, bool) {
	if text := values.Header(headers, Header); text != "" {
		return Parse(text)
	}
	return Trail{}, false
}

// HasLeft reports whether the message has already left a site with one of the given names.
func (t *Trail) HasLeft(names []string) bool {
	return slices.ContainsFunc(t.Sites, func(site string) bool { return slices.Contains(names, site) })
}

// Replaces reports whether a value with this trail should replace the local value, which has the given headers. If both values
// were first published at the same site, the higher version wins. Otherwise the new value always wins.
//
// So a bridged value overwrites a value that was set locally. And a site that has lost its data, and has picked a new name, can
// overwrite its own earlier values.
func (t *Trail) Replaces(headers []wire.Header) bool {
	old, crossed := In(headers)
	return !crossed || old.Sites[0] != t.Sites[0] || t.stamp().Beats(old.stamp())
}

func (t *Trail) stamp() values.Stamp {
	origin, seq, _ := wire.ParseMessageID(t.ID) // Parse has checked it
	return values.Stamp{Version: t.Version, Origin: origin, Seq: seq}
}
