package watch

import (
	"strings"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
)

type Account struct {
	ID      string    `json:"id"`
	Number  int       `json:"n"`
	Text    string    `json:"text"`
	Size    int       `json:"size"`
	From    int       `json:"from"`
	Name    string    `json:"name"`            // the publisher's
	Probe   bool      `json:"probe,omitempty"` // the lab had it published, to see whether messages flow
	Said    time.Time `json:"said"`
	Sure    bool      `json:"-"`     // its publisher has told of it: before that, Owed is only those that have it
	Heard   int       `json:"heard"` // of the peers at which it is expected
	Owed    int       `json:"owed"`
	TookMS  float64   `json:"took_ms"` // until the last of them had it; negative if none has
	Hops    int       `json:"hops"`    // links that the longest way had
	Further int       `json:"further"` // copies beyond the first
	Trace   string    `json:"trace"`
	Traced  bool      `json:"traced"` // the sender of every delivery is known
	Tree    []Telling `json:"tree"`
	Missing []Missing `json:"missing"`
	Others  []Other   `json:"others"`
	Died    bool      `json:"died,omitempty"` // with its publisher, which alone had it

	// Headless says that the trace has the spans of receivers, but still lacks its root, the publisher's span.
	Headless bool `json:"-"`

	Topic   string        `json:"topic,omitempty"`
	Headers []wire.Header `json:"headers,omitempty"`
	Kept    bool          `json:"kept,omitempty"`  // it sets its topic's value, or deletes that if the text is empty
	Saved   bool          `json:"saved,omitempty"` // its publisher has acknowledged it after a sync

	Transient bool  `json:"transient,omitempty"` // no peer is promised it: Owed counts those that have it or may yet get it
	TTLMS     int64 `json:"ttl_ms,omitempty"`    // its time to live

	// Held has a letter for each peer, in the order of their numbers, that says what it has of the message now: h has it,
	// p probably has it, d on disk, r replaced, x gone, o too old, ! not yet, n never, - nothing.
	Held string `json:"held,omitempty"`
	// Now says what has become of a message that no living peer has: replaced, on-disk, gone or aged.
	Now string `json:"now,omitempty"`

	MissingSpans MissingSpans `json:"missing_spans"`
	Note         string       `json:"note,omitempty"` // MissingSpans as a sentence
}

// Telling is a line of the tree: one peer, beneath the peer that told it.
type Telling struct {
	Depth int       `json:"depth"` // 0 is the publisher
	Peer  int       `json:"peer"`
	Name  string    `json:"name"`
	From  int       `json:"from"`  // 0 is not known
	AtMS  float64   `json:"at_ms"` // negative if the time of publication is unknown
	How   string    `json:"how"`   // published, eager, grafted, catch-up; empty if not known
	Why   string    `json:"why,omitempty"`
	Hops  int       `json:"hops"`
	Extra bool      `json:"extra,omitempty"` // the message was not expected at it
	More  []Further `json:"copies,omitempty"`
	Type  string    `json:"type,omitempty"` // of the message, between a user's own nodes
}

type Further struct {
	From int     `json:"from"`
	Name string  `json:"name"`
	AtMS float64 `json:"at_ms"`
	Type string  `json:"type,omitempty"` // of the message, between a user's own nodes
}

// Missing is a peer that should have the message and does not have it.
type Missing struct {
	Peer  int        `json:"peer"`
	Name  string     `json:"name"`
	Why   string     `json:"why"`
	Since *time.Time `json:"since,omitempty"`
	Part  []int      `json:"part"`  // peers that it reaches over links, itself included
	Kept  []int      `json:"kept"`  // peers that still have it for this one
	Later bool       `json:"later"` // it is paused or cut off, and cannot have it now
	Until *time.Time `json:"kept_until,omitempty"`
	Gone  bool       `json:"gone"` // no peer keeps it any more
	// Expired says that the peer was cut off or paused for longer than the message was kept.
	Expired bool `json:"expired,omitempty"`
	// ByRound says that the peer has the message's value all the same, from a neighbor's table.
	ByRound bool `json:"by_round,omitempty"`
}

type Other struct {
	Peer int    `json:"peer"`
	Name string `json:"name"`
	Why  string `json:"why"`
	// OnReturn says that the peer is down, and should get the message once it has started again.
	OnReturn bool `json:"on_return,omitempty"`
	// Fetched says that the peer has the message all the same, from a neighbor.
	Fetched bool `json:"fetched,omitempty"`
}

// Title names a message in a sentence: its text, cut to so many characters, its topic and its kind.
func (a *Account) Title(most int) string { return a.title(most) + a.kind() }

func (a *Account) title(most int) string {
	switch {
	case a.Topic == "":
		return quantity.Quote(a.Text, most)
	case a.Kept && a.Text == "":
		return "the deletion of " + quantity.Quote(a.Topic, wire.MaxTopic)
	case a.Kept:
		return quantity.Quote(a.Text, most) + " kept on " + quantity.Quote(a.Topic, wire.MaxTopic)
	}
	return quantity.Quote(a.Text, most) + " on " + quantity.Quote(a.Topic, wire.MaxTopic)
}

// kind follows a message's title, unless that is an event which lives for ever.
func (a *Account) kind() string {
	var words []string
	if a.Transient {
		words = append(words, "transient")
	}
	if a.TTLMS > 0 {
		words = append(words, quantity.Millis(float64(a.TTLMS))+" to live")
	}
	if words == nil {
		return ""
	}
	return " (" + strings.Join(words, ", ") + ")"
}
