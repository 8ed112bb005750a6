package outbox

import (
	"errors"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

func value(text string) Post { return Post{Topic: "door", Keep: true, Text: []byte(text)} }

func (d *driver) door() (text string, version uint64) {
	v := d.mesh.log.ValueTable().Get("door")
	return string(v.Text), v.Version
}

func (d *driver) postDated(p Post, version uint64, err error) error {
	_, err = d.AcceptDated(d.now, &p, wire.Context{}, func(time.Time, *wire.Head) (uint64, error) { return version, err })
	return err
}

func TestAValueReplacesOnlyThePresentOne(t *testing.T) {
	d := newDriver(Config{}, true)
	replace := func(r Receipt) (Receipt, error) {
		p := value("shut")
		p.Replaces = wire.MessageID(r.Origin, r.Seq)
		return d.post(p)
	}
	if _, err := replace(Receipt{ID: ID{testOrigin, 1}}); !errors.Is(err, ErrReplaced) {
		t.Errorf("without a value: %v", err)
	}
	first := d.mustPost(value("open"))
	d.run()
	_, before := d.door()

	d.mustPost(Post{Key: "k"})
	d.turn()
	if _, err := replace(first); err != ErrBusy {
		t.Errorf("while the loop holds messages: %v", err)
	}
	d.run()
	d.now = d.now.Add(time.Minute)
	if _, err := replace(first); err != nil {
		t.Fatal(err)
	}
	d.run()
	if text, version := d.door(); text != "shut" || version != before+1 {
		t.Errorf("the value is %q of version %d, after %d", text, version, before)
	}
	if _, err := replace(first); !errors.Is(err, ErrReplaced) {
		t.Errorf("a second time: %v", err)
	}
}

func TestAValueWaitsUnlessItsVersionIsSureToBeRight(t *testing.T) {
	transient := value("open")
	transient.Transient = true
	large := Post{Text: make([]byte, wire.MaxBody)}
	for _, c := range []struct {
		name          string
		hasDisk       bool
		held, waiting []Post
		post          Post
		waits         bool
	}{
		{name: "nothing is held", post: value("open")},
		{name: "the core is busy", held: []Post{{}}, post: value("open"), waits: true},
		{name: "events wait for the disk", hasDisk: true, held: []Post{{}}, post: value("open")},
		{name: "a value does", hasDisk: true, held: []Post{value("shut")}, post: value("open"), waits: true},
		{name: "the queue is full", hasDisk: true, held: []Post{{}}, waiting: []Post{large}, post: value("open"), waits: true},
		{name: "its own lane is free", held: []Post{{}}, post: transient},
		{name: "transient messages are held", hasDisk: true, held: []Post{{Transient: true}}, post: transient, waits: true},
	} {
		for _, dated := range []bool{false, true} {
			d := newDriver(Config{}, c.hasDisk)
			d.mesh.room = 0
			for _, p := range c.held {
				d.mustPost(p)
			}
			d.turn()
			for _, p := range c.waiting {
				d.mustPost(p)
			}
			var err error
			if dated {
				err = d.postDated(c.post, 1, nil)
			} else {
				_, err = d.post(c.post)
			}
			if err != map[bool]error{true: ErrBusy}[c.waits] {
				t.Errorf("%s, dated %t: %v", c.name, dated, err)
			}
		}
	}
}

func TestAValueHasItsVersionOrAReasonWhyNot(t *testing.T) {
	d := newDriver(Config{}, false)
	keyed := value("open")
	keyed.Key = "k"
	first := d.mustPost(keyed)
	d.turn()
	want := first
	want.Repeated = true
	want.Strict = true
	if again := d.mustPost(keyed); again != want || d.Accepted() != 1 {
		t.Errorf("the retry of %+v gets %+v", first, again)
	}
	keyed.Keep = false
	if _, err := d.post(keyed); err != ErrKeyUsed {
		t.Errorf("an event with the key of a value gets %v", err)
	}
	if err := d.postDated(value("never"), 1, errDisk); err != errDisk {
		t.Errorf("the error of a dater becomes %v", err)
	}
	err := d.postDated(value("shut"), wire.MaxVersion+1, nil)
	d.turn()
	if text, version := d.door(); err != nil || text != "shut" || version != wire.MaxVersion {
		t.Errorf("the value is %q of version %d: %v", text, version, err)
	}

	large := Post{Topic: "t", Keep: true, Text: make([]byte, wire.MaxBody/2)}
	for ; err == nil && len(large.Topic) < 200; large.Topic += "t" {
		_, err = d.post(large)
		d.turn()
	}
	if !errors.Is(err, journal.ErrTooManyValues) {
		t.Errorf("a full table says %v", err)
	}
	d.Close()
	if _, err := d.post(value("")); err != ErrClosed || d.postDated(value(""), 1, nil) != ErrClosed {
		t.Errorf("a closed outbox says %v", err)
	}
}
