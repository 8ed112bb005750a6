package main

import (
	"os"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/lab/labtest"
)

func TestMain(m *testing.M) {
	labtest.Main() // the peers are this test binary in another role
	os.Exit(m.Run())
}

const patience = time.Minute

// shop is two peers and two tills.
type shop struct {
	*labtest.Mesh
	t            *testing.T
	north, south member
}

type member struct {
	*till
	peer int
}

func openShop(t *testing.T, topic func(name string) string) *shop {
	s := &shop{Mesh: labtest.Start(t, 2), t: t}
	open := func(name string) member {
		peer, cfg := s.Member(name)
		till, err := openTill(cfg, topic)
		if err != nil {
			t.Fatal(err)
		}
		return member{till, peer}
	}
	s.north = open("north")
	s.south = open("south")
	s.WaitMeshed(patience)
	return s
}

func (s *shop) sell(at member) (id string) {
	s.t.Helper()
	id, err := at.sell(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

// wantSold waits for the sales to spread, and until both tills count this total.
func (s *shop) wantSold(want int, sales ...string) {
	s.t.Helper()
	for _, id := range sales {
		s.WaitHeard(id, patience)
	}
	deadline := time.Now().Add(patience)
	for _, at := range []member{s.north, s.south} {
		for got, err := at.sold(s.t.Context()); got != want; got, err = at.sold(s.t.Context()) {
			if time.Now().After(deadline) {
				s.t.Fatalf("%s counts %d tickets (%v), want %d", at.node.Name(), got, err, want)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// sellInTurn sells two tickets in a whole network. Both ways of counting get that right.
func (s *shop) sellInTurn() {
	s.t.Helper()
	s.wantSold(1, s.sell(s.north))
	s.wantSold(2, s.sell(s.south))
}

// sellApart sells one ticket on each side of a partition, and heals it.
func (s *shop) sellApart() (sales []string) {
	s.Partition([]int{1, s.north.peer}, []int{2, s.south.peer})
	sales = append(sales, s.sell(s.north), s.sell(s.south))
	s.Heal()
	return sales
}

func TestASharedCountLosesASaleInAPartition(t *testing.T) {
	t.Parallel()
	s := openShop(t, sharedCount)
	s.sellInTurn()
	s.wantSold(3, s.sellApart()...) // four were sold
}

func TestOwnCountsKeepEverySale(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	s := openShop(t, ownCount)
	s.sellInTurn()
	s.wantSold(4, s.sellApart()...)
}
