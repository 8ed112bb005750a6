package watch

import (
	"encoding/hex"
	"maps"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
)

// Discovery is how one peer came to know, and perhaps to be linked with, another.
type Discovery struct {
	Number  int     `json:"n"`
	At      float64 `json:"at"`
	Peer    int     `json:"peer"`    // that found the other
	Found   string  `json:"found"`   // the other, by name or address
	By      string  `json:"by"`      // whose word: announcement, referral, shuffle, join, passive, …
	Why     string  `json:"why"`     // new-peer or other-root, where an announcement taught something; or why it was refused
	Outcome string  `json:"outcome"` // heard, linked, referred, refused, failed
	Took    float64 `json:"took_ms"`
	Trace   string  `json:"trace"`

	began time.Time
}

// discoveries is the part that keeps how peers found each other. The spans of one trace make one Discovery.
type discoveries struct {
	roster *roster

	found   ring[Discovery] // the newest discoveries
	byTrace map[string]int  // the numbers of those that are remembered, by keyOf
}

func newDiscoveries(ros *roster) *discoveries {
	return &discoveries{roster: ros, found: ring[Discovery]{limit: MaxDiscoveries}, byTrace: map[string]int{}}
}

// takeSpan adds a span to the discovery of its trace.
func (ds *discoveries) takeSpan(by runRef, a attrs, s *tracepb.Span, start, end time.Time) {
	trace := hex.EncodeToString(s.TraceId)
	key := ds.keyOf(a, s)
	d := ds.found.at(ds.byTrace[key])
	switch {
	case s.Name == spanAccept && d == nil:
		return // its dial will tell; the far side's word alone says nothing new
	case d == nil:
		d = ds.record(key, Discovery{Peer: by.number, Trace: trace, Outcome: "heard", By: "announcement", began: start})
	}
	switch s.Name {
	case spanDiscover:
		d.Peer, d.Found = by.number, ds.roster.foundName(a)
		d.Why = a.text(attrReason)
		d.began = start
	case spanDial:
		if d.Found == "" {
			d.Found = ds.roster.foundName(a)
		}
		if by := a.text(attrBy); by != "" {
			d.By = by
		}
		d.Outcome = a.text(attrOutcome)
		if why := a.text(attrReason); why != "" {
			d.Why = why
		}
	case spanAccept:
		if a.flag(attrPriority) {
			d.Why = "room was made"
		}
	}
	if start.Before(d.began) {
		d.began = start
	}
	d.At, d.Took = millis(d.began), max(d.Took, sinceMS(d.began, end))
	ds.found.touch(d.Number)
}

// keyOf returns the key of a span's discovery, which is usually its trace ID. Repeated dials share a trace although they are
// unrelated, so the key of such a dial, and of its accept, includes the dial's span ID.
func (ds *discoveries) keyOf(a attrs, s *tracepb.Span) string {
	trace := hex.EncodeToString(s.TraceId)
	if a.flag(attrRepeated) {
		return trace + hex.EncodeToString(s.SpanId)
	}
	if key := trace + hex.EncodeToString(s.ParentSpanId); s.Name == spanAccept && ds.byTrace[key] != 0 {
		return key
	}
	return trace
}

// record adds one. Of those that are forgotten no trace is remembered either.
func (ds *discoveries) record(key string, d Discovery) *Discovery {
	f := &ds.found
	gone := f.gone
	d.Number = f.add(d)
	f.at(d.Number).Number = d.Number
	ds.byTrace[key] = d.Number
	if f.gone != gone {
		maps.DeleteFunc(ds.byTrace, func(_ string, n int) bool { return n <= f.gone })
	}
	return f.at(d.Number)
}

func (ds *discoveries) last(n int) []Discovery { return ds.found.last(n) }

// changed returns the discoveries that have changed since the last call.
func (ds *discoveries) changed() []Discovery { return ds.found.changed() }
