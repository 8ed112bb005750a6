package mqtt

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node"
)

func TestAnAcknowledgedSubscriptionSurvivesAPowerCut(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Data: l.t.TempDir(), SyncEvery: time.Hour}, Config{})
		p.connect("till", persistent).subscribe(1, "t")
		p.connect("pub").say("t", "before")
		p = l.add(p.crash(), Config{})
		p.sendEach("t", "after")
		p.resume("till").want("before", "after")
	})
}

func TestASubscriptionThatTheDiskRefusesWorksAndIsLogged(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		folder := l.t.TempDir()
		p := l.add(node.Config{Data: folder}, Config{})
		d := p.connect("till", persistent)
		synctest.Wait() // The peer must not create a file during the removal.
		must(l.t, os.RemoveAll(folder))
		d.subscribe(1, "t")
		p.send(node.Post{Topic: "t", Text: []byte("1"), Transient: true})
		d.want("1")
		if l.lines("a subscription is not on disk") != 1 {
			l.t.Errorf("the log does not say once that the subscription is at risk:\n%s", l.log())
		}
	})
}

func TestANewBridgeLosesNothingInAPowerCutAtTheFarEnd(t *testing.T) {
	many := []string{"prices/#"}
	for letter := 'a'; len(many) <= fewFilters; letter++ {
		many = append(many, string(letter))
	}
	for name, in := range map[string][]string{"no filter": nil, "one filter": many[:1], "many filters": many} {
		t.Run(name, func(t *testing.T) {
			withWAN(t, func(w *wan) {
				shop := w.site(1, node.Config{}, Config{}).peers[0]
				// With this interval, the disk has only what was synced on demand.
				site := w.site(1, node.Config{SyncEvery: time.Hour}, Config{})
				cfg := shopTo(w.at(1, site.peers[0]))
				cfg.In = in
				w.bridge(shop, cfg)

				office := site.add(site.peers[0].crash(), Config{})
				office.sendEach("prices/x", "1")
				w.at(1, office)
				time.Sleep(time.Minute)
				if in != nil {
					shop.wantLogged("prices/#", "1")
				}
				if shop.lan.lines("cause=bridge-moved") > 0 {
					w.t.Errorf("the bridge takes the far end for another site:\n%s", shop.lan.log())
				}
			})
		})
	}
}

func TestASiteNameThatTheDiskRefusesWorksAndIsLogged(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		site := w.site(0, node.Config{}, Config{})
		folder := w.t.TempDir()
		office := site.add(node.Config{Data: folder}, Config{})
		time.Sleep(10 * time.Second)
		must(w.t, os.RemoveAll(folder))

		w.bridge(shop, shopTo(w.at(1, office)))
		office.send(node.Post{Topic: "prices/x", Text: []byte("1"), Copies: node.Unsynced})
		time.Sleep(time.Minute)
		shop.wantLogged("prices/#", "1")

		const warning = "new name is not on disk yet"
		if site.lines(warning) != 1 {
			w.t.Errorf("the log does not say once that the name is at risk:\n%s", site.log())
		}
		if shop.lan.lines(warning) != 0 {
			w.t.Errorf("a site with a healthy disk warns:\n%s", shop.lan.log())
		}
	})
}
