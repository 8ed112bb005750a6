package node

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func (l *readerLAN) post(n *testNode, p Post) {
	l.t.Helper()
	if _, err := n.Send(l.t.Context(), p); err != nil {
		l.t.Fatal(err)
	}
}

func (l *readerLAN) listen(n *testNode, options ListenOptions) *Subscription {
	l.t.Helper()
	sub, err := n.Listen(options)
	if err != nil {
		l.t.Fatal(err)
	}
	return sub
}

func TestReadersGetTheirTopicsInThePublishersOrder(t *testing.T) {
	withReaderLAN(t, 3, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		all := l.listen(b, ListenOptions{})
		prices := l.listen(b, ListenOptions{Topics: []string{"prices/#", "prices/eu"}})
		topics := l.listen(b, ListenOptions{Topics: []string{"#"}})
		one := l.listen(b, ListenOptions{Topics: []string{"a b/ü"}})
		headers := []Header{{Key: "k", Value: "x y"}, {Key: "k", Value: "~"}}
		l.post(a, Post{Topic: "prices/eu", Text: []byte("1")})
		l.post(a, Post{Text: []byte("2")})
		l.post(a, Post{Topic: "a b/ü", Headers: headers, Text: []byte("3 ~\x00")})
		l.post(a, Post{Topic: "prices", Text: []byte("4")})
		l.want(all, "1", "2", "3 ~\x00", "4")
		l.want(prices, "1", "4")
		l.want(topics, "1", "3 ~\x00", "4")
		got, err := one.Next(l.t.Context())
		if err != nil || len(got) != 1 || got[0].Topic != "a b/ü" || !slices.Equal(got[0].Headers, headers) || got[0].Kept {
			l.t.Fatalf("got %+v, %v", got, err)
		}
	})
}

func TestNoPlainMessageIsTakenForOneWithATopic(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		all := l.listen(b, ListenOptions{})
		topics := l.listen(b, ListenOptions{Topics: []string{"#"}})
		first, err := a.Publish(l.t.Context(), []byte("first"))
		if err != nil {
			l.t.Fatal(err)
		}
		forged := append(wire.AppendHead(nil, &wire.Head{Topic: "deploy", Version: 1}), "now"...)
		wire.NewSealer(first.Origin).Seal(forged, first.Seq+1)
		l.publish(a, string(forged), string(forged))
		l.want(all, "first", string(forged), string(forged))
		l.want(topics)
		l.wantValues(b)
	})
}

func TestAReaderOfARareTopicStaysInTheWindow(t *testing.T) {
	for _, others := range []int{0, 2} { // without and with the router
		withReaderLAN(t, 3, 10*time.Second, func(l *readerLAN) {
			a, b, c := l.nodes[0], l.nodes[1], l.nodes[2]
			for range others {
				l.listen(b, ListenOptions{Topics: []string{"other"}})
			}
			options := ListenOptions{Topics: []string{"rare"}}
			sub := l.listen(b, options)
			sub.Position()
			l.post(a, Post{Topic: "rare", Text: []byte("read")})
			for range 60 {
				l.post(a, Post{Topic: "frequent"})
				time.Sleep(time.Second)
			}
			l.want(sub, "read")
			options.Position = sub.Position()
			l.post(a, Post{Topic: "rare", Text: []byte("next")})
			resumed := l.listen(c, options)
			l.want(resumed, "next")
			l.wantTold(resumed, 0, 0)
		})
	}
}

func TestWhatAFilteredReaderMissedShowsAtItsNextMessage(t *testing.T) {
	withReaderLAN(t, 2, 10*time.Second, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		options := ListenOptions{Topics: []string{"t"}}
		sub := l.listen(b, options)
		l.post(a, Post{Topic: "t", Text: []byte("read")})
		l.want(sub, "read")
		options.Position = sub.Position()
		l.post(a, Post{Topic: "t", Text: []byte("expires")})
		time.Sleep(15 * time.Second)
		l.post(a, Post{Topic: "other"})
		l.post(a, Post{Topic: "t", Text: []byte("next")})
		l.want(l.listen(b, options), "MISSED 1", "next")
	})
}

func TestBadPostsAreRefusedWithTheirLimit(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		a, b := l.nodes[0], l.nodes[1]
		sub := l.listen(b, ListenOptions{})
		for _, test := range []struct {
			post Post
			is   error
			says string
		}{
			{Post{Topic: "a/#"}, ErrBadTopic, "wildcard"},
			{Post{Keep: true}, ErrBadTopic, "empty"},
			{Post{Headers: []Header{{Key: "k"}}}, ErrBadTopic, "empty"},
			{Post{Topic: "t", Text: make([]byte, wire.MaxBody-20)}, ErrTooLong, fmt.Sprint(wire.MaxBody - 21)},
			{Post{Topic: "t", Keep: true, Text: make([]byte, wire.MaxBody-21)}, ErrTooLong, fmt.Sprint(wire.MaxBody - 21 - wire.KeptRoom)},
		} {
			if _, err := a.Send(l.t.Context(), test.post); !errors.Is(err, test.is) || !strings.Contains(err.Error(), test.says) {
				l.t.Errorf("the error is %v, want %v with %q", err, test.is, test.says)
			}
		}
		if _, err := a.Listen(ListenOptions{Topics: []string{"a#"}}); !errors.Is(err, ErrBadTopic) {
			l.t.Errorf("a bad filter gives %v", err)
		}
		longest := bytes.Repeat([]byte{0xff}, wire.MaxBody-21)
		l.post(a, Post{Topic: "t", Text: longest})
		l.want(sub, string(longest))
	})
}

func TestAKeyCoversTopicAndHeaders(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		sub := l.listen(l.nodes[1], ListenOptions{})
		p := Post{Topic: "t", Key: "k", Keep: true, Text: []byte("once")}
		l.post(l.nodes[0], p)
		l.post(l.nodes[0], p)
		p.Topic = "other"
		if _, err := l.nodes[0].Send(l.t.Context(), p); !errors.Is(err, ErrKeyUsed) {
			l.t.Errorf("another topic under the same key gives %v", err)
		}
		l.want(sub, "once")
	})
}
