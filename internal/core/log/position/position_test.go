package position

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"math"
	"reflect"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

var since = time.UnixMilli(1e12)

func after(d time.Duration) time.Time { return since.Add(d) }

func sample() Fields {
	made := after(time.Minute)
	return Fields{
		Made: made, Since: since, Marks: []Mark{{7, 1, made}, {math.MaxUint64, wire.MaxSeq, made}},
		Clock: 9, ClockZero: after(-time.Hour), ReportFrom: after(time.Second), Complete: after(50 * time.Second),
		Crowded: true, Missed: 3, Gap: true, NextOutage: 5,
	}
}

func mustParse(t *testing.T, text string) Fields {
	t.Helper()
	f, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestEveryFieldComesBack(t *testing.T) {
	want := sample()
	if got := mustParse(t, Format(&want)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestPositionWithoutTrailerIsCompleteUpToMade(t *testing.T) {
	got := mustParse(t, Format(&Fields{Made: after(time.Minute), Since: since, Complete: since}))
	if !got.Complete.Equal(got.Made) || !got.ReportFrom.Before(since) || len(got.Marks) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestEveryChangedOrMissingCharacterIsRefused(t *testing.T) {
	f := sample()
	text := Format(&f)
	for i := range len(text) - 1 { // the last character may have bits to spare
		changed := []byte(text)
		changed[i] ^= 1
		for _, bad := range []string{string(changed), text[:i]} {
			if _, err := Parse(bad); err == nil {
				t.Fatalf("%q is taken", bad)
			}
		}
	}
}

// full has as many marks as a position may have, each a second after the one before.
func full() Fields {
	f := Fields{Since: time.Unix(1<<35, 0), Made: after(time.Hour), Clock: math.MaxUint64, Missed: wire.MaxSeq, Gap: true, Crowded: true}
	f.NextOutage = maxOutage
	for i := range MaxPublishers {
		f.Marks = append(f.Marks, Mark{uint64(i), wire.MaxSeq - 1, after(time.Duration(i) * time.Second)})
	}
	return f
}

func TestMarksComeBackNoOlderAndDoNotCreep(t *testing.T) {
	f := full()
	f.Since = since
	got := mustParse(t, Format(&f))
	for i, m := range got.Marks {
		if later := m.Published.Sub(f.Marks[i].Published); later < 0 || later >= GroupSize*time.Second {
			t.Fatalf("mark %d comes back %v later", i, later)
		}
	}
	if Format(&got) != Format(&f) {
		t.Error("the text changes when it is read and written")
	}
}

// countAsRelease02 reads a position as peers do that know no trailer, and returns how many marks it has.
func countAsRelease02(t *testing.T, text string) (marks int) {
	t.Helper()
	b, err := base64.RawURLEncoding.DecodeString(text)
	body := len(b) - 4
	if err != nil || b[0] != 1 || crc32.ChecksumIEEE(b[:body]) != binary.BigEndian.Uint32(b[body:]) {
		t.Fatalf("%q is not of form 1", text)
	}
	b = b[1:body]
	for range 2 {
		_, n := binary.Varint(b)
		b = b[n:]
	}
	for ; len(b) > 0; marks++ {
		seq, n := binary.Uvarint(b[8:])
		if n <= 0 || seq == 0 || seq > wire.MaxSeq {
			t.Fatalf("mark %d has the number %d", marks, seq)
		}
		b = b[8+n:]
	}
	return marks
}

func TestLongestPositionIsOfFormOne(t *testing.T) {
	f := full()
	if marks := countAsRelease02(t, Format(&f)); marks <= MaxPublishers || marks > MaxMarks {
		t.Errorf("it has %d marks", marks)
	}
}

// A peer that knows no trailer keeps it as marks. It no longer counts then, since the position has moved on.
func TestStaleTrailerIsIgnored(t *testing.T) {
	f := sample()
	rewritten := Fields{Made: f.Made.Add(time.Second), Since: f.Since, Marks: append(f.Marks, f.trailer()...)}
	if got := mustParse(t, Format(&rewritten)); got.Clock != 0 || len(got.Marks) != len(rewritten.Marks) {
		t.Errorf("got %+v", got)
	}
}

// Any trailer with a good seal is refused, or gives a position that can be written and read again.
func FuzzTrailer(f *testing.F) {
	f.Add([]byte("12345678\x03\x05\x02\x04\x06"))
	f.Add([]byte("12345678\xff\xff\xff\xff\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, trailer []byte) {
		raw := Fields{Since: since}
		raw.Marks = raw.asMarks(append(trailer, 0))
		if got, err := Parse(Format(&raw)); err == nil {
			mustParse(t, Format(&got))
		}
	})
}
