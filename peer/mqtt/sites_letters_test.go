package mqtt

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/node"
)

func denyAll(*packet.Packet) response { return response{reason: packet.NotAuthorized} }

// replay does what the manual's recipe does with a dead letter.
func (p *peer) replay(letter node.Message) {
	p.lan.t.Helper()
	headers := slices.DeleteFunc(slices.Clone(letter.Headers), func(h node.Header) bool { return strings.HasPrefix(h.Key, "dead-") })
	p.send(node.Post{Topic: convert.Header(&letter, deadletter.HeaderTopic), Headers: headers, Text: letter.Text})
}

func TestARefusedEventOfAnySizeCanBeReplayedFromItsLetter(t *testing.T) {
	withWAN(t, func(w *wan) {
		b := &faultyBroker{onPublish: denyAll}
		shop, cfg := w.shopWith(b)
		w.bridge(shop, cfg)
		watcher := shop.connect("watcher")
		watcher.subscribe(1, "$dead/#")
		full := strings.Repeat("f", wire.MaxBody-100) // it leaves no room for a letter's headers
		large := strings.Repeat("l", 200<<10)
		shop.send(node.Post{Topic: "sales/1", Text: []byte("tea"), Key: "receipt-17", Headers: []node.Header{{Key: "till", Value: "3"}}, TTL: time.Hour})
		shop.sendEach("sales/2", full)
		shop.connect("camera").say("sales/3", large)
		shop.keep("sales/open", "a value needs no letter")
		time.Sleep(5 * time.Second)

		watcher.want("tea", full, large)
		letters := shop.logged("$dead/bridge/shop/out")
		if s := shop.status().Bridge; len(letters) != 3 || s.DeadLetters != 3 || s.Refused != 4 || shop.status().Messages.GivenUp != 4 {
			w.t.Fatalf("there are %d letters: %+v", len(letters), s)
		}
		want := []node.Header{
			{Key: "till", Value: "3"}, {Key: "dead-topic", Value: "sales/1"}, {Key: "dead-id", Value: shop.logged("sales/1")[0].ID()},
			{Key: "dead-error", Value: "the far end's ACL does not allow that"}, {Key: "dead-attempts", Value: "1"}, {Key: "dead-key", Value: "receipt-17"},
		}
		if first := letters[0]; !slices.Equal(first.Headers, want) || first.TTL == 0 || first.TTL > time.Hour {
			w.t.Errorf("the first letter is %+v", first)
		}
		b.locked(func() { b.onPublish = nil })
		for _, letter := range letters {
			shop.replay(letter)
		}
		time.Sleep(5 * time.Second)
		b.wantEvents(shop, "tea", full, large)
	})
}

func TestAnEventIsAcknowledgedOnlyOnceItsLetterHasItsCopies(t *testing.T) {
	withWAN(t, func(w *wan) {
		b := &faultyBroker{onPublish: denyAll}
		_, cfg := w.shopWith(b)
		site := w.site(1, node.Config{Copies: 2}, Config{})
		shop := site.peers[0]
		bridge := w.bridge(shop, cfg)
		shop.send(node.Post{Topic: "sales/1", Text: []byte("tea"), Async: true})
		time.Sleep(30 * time.Second)
		shop.wantWarning("bridge-stuck", "dead letter")
		bridge.Close()

		site.add(node.Config{Data: w.t.TempDir()}, Config{})
		for _, wantRefused := range []uint64{1, 0} {
			bridge = w.bridge(shop, cfg)
			time.Sleep(30 * time.Second)
			if s := shop.status().Bridge; s.Refused != wantRefused || s.StuckMS != 0 {
				w.t.Errorf("want %d refusals, got %+v", wantRefused, s)
			}
			bridge.Close()
		}
		site.peers[1].wantLogged("$dead/bridge/shop/out", "tea")
	})
}

func TestTheLetterOfATooLargeEventHasItsSize(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop, cfg := w.shopWith(&faultyBroker{onPublish: func(*packet.Packet) response { return response{reason: packet.TooLarge} }})
		w.bridge(shop, cfg)
		photo := strings.Repeat("p", 3000)
		shop.sendEach("sales/1", photo)
		time.Sleep(5 * time.Second)
		shop.wantLogged("$dead/#", photo)
		if cause := convert.Header(&shop.logged("$dead/#")[0], deadletter.HeaderError); !strings.Contains(cause, "too large; its payload has 3000 bytes") {
			w.t.Errorf("the cause is %q", cause)
		}
	})
}

func TestARefusedLetterGetsNoLetter(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop, cfg := w.shopWith(&faultyBroker{onPublish: denyAll})
		cfg.Out = append(cfg.Out, "$dead/#=shop/")
		w.bridge(shop, cfg)
		shop.sendEach("sales/1", "tea")
		time.Sleep(5 * time.Second)
		shop.wantLogged("$dead/#", "tea")
		if refused := shop.status().Bridge.Refused; refused != 2 {
			w.t.Errorf("%d messages were refused", refused)
		}
	})
}

func TestALargeLetterCrossesToAnotherSiteWhole(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		office := w.site(1, node.Config{}, Config{}).peers[0]
		w.bridge(shop, BridgeConfig{Addrs: []string{w.at(1, office)}, Out: []string{"sales/#=shops/7/", "$dead/#"}})
		watcher := office.connect("watcher")
		watcher.subscribe(1, "$dead/#")
		large := strings.Repeat("l", 200<<10)
		shop.connect("camera").say("sales/"+strings.Repeat("x", 245), large) // its topic is too long with the prefix
		time.Sleep(5 * time.Second)
		watcher.want(large)
	})
}

func TestNoIncomingMessageBlocksTheBridgeAndRefusedEventsBecomeLetters(t *testing.T) {
	withWAN(t, func(w *wan) {
		b := new(faultyBroker)
		shop, cfg := w.shopWith(b)
		w.bridge(shop, cfg)
		note := func(text string) packet.Properties { return packet.Properties{convert.UserProperty("note", text)} }
		for _, p := range []packet.Packet{
			{Topic: "prices/x", Payload: []byte("tab"), Properties: note("a\tb")},
			{Topic: "prices/a\tb", Payload: []byte("topic")},
			{Topic: "prices/x", Payload: []byte("long"), Properties: note(strings.Repeat("x", 5000))},
			{Topic: "prices/x", Payload: []byte("binary"), Properties: note("\x00\xff")},
			{Topic: "prices/x", Payload: []byte("many"), Properties: slices.Repeat(note(""), 2000)},
			{Topic: "prices/x", Payload: make([]byte, 5<<20)},
			{Topic: "prices/a\tb", Payload: []byte("a value needs no letter"), Retain: true},
			{Topic: "prices/x", Payload: []byte("last")},
		} {
			b.offer(p)
		}
		time.Sleep(5 * time.Second)
		shop.wantLogged("prices/#", "tab", "last")
		if got := convert.Header(&shop.logged("prices/#")[0], "note"); got != "a\tb" {
			w.t.Errorf("the header is %q", got)
		}
		var got []string
		for _, m := range shop.logged("$dead/bridge/shop/in") {
			got = append(got, convert.Header(&m, deadletter.HeaderTopic)+" "+string(m.Text)+" "+convert.Header(&m, deadletter.HeaderCut))
		}
		want := []string{"prices/a\tb topic ", "prices/x long headers", "prices/x binary headers", "prices/x many headers", "prices/x  both"}
		if !slices.Equal(got, want) {
			w.t.Errorf("the letters are %q", got)
		}
		b.locked(func() {
			if s := shop.status().Bridge; len(b.queue) > 0 || len(b.connects) != 1 || s.Refused != 6 || s.DeadLetters != 5 {
				w.t.Errorf("after %d connections, %d messages are unacknowledged: %+v", len(b.connects), len(b.queue), s)
			}
		})
	})
}

func TestBetweenTwoSitesTheBridgeKeepsTheLettersOfBothDirections(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		office := w.site(1, node.Config{}, Config{}).peers[0]
		w.bridge(shop, BridgeConfig{Addrs: []string{w.at(1, office)}, Out: []string{"sales/#=shops/7/"}, In: []string{"prices/#=office/"}})
		tooLongWithPrefix := strings.Repeat("x", 245)
		shop.sendEach("sales/"+tooLongWithPrefix, "sale")
		office.sendEach("prices/"+tooLongWithPrefix, "price")
		time.Sleep(5 * time.Second)
		shop.wantLogged("$dead/bridge/shop/out", "sale")
		shop.wantLogged("$dead/bridge/shop/in", "price")
		office.wantLogged("$dead/#")
		shop.wantRemedy("listen '$dead/bridge/shop/#'")
		letter := shop.logged("$dead/bridge/shop/in")[0]
		if id := office.logged("prices/#")[0].ID(); convert.Header(&letter, deadletter.HeaderID) != id || letter.From().ID != id {
			w.t.Errorf("the letter is %+v", letter)
		}
	})
}
