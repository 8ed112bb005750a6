package values

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

func expiring(topic string, version uint64, ttl time.Duration) *Arrival {
	a := write(topic, version, "x")
	a.Head.TTL = ttl
	return a
}

func TestValuesExpireEachAtItsTime(t *testing.T) {
	const count = 50
	table := tableOf()
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(count) {
		table.Offer(0, expiring(fmt.Sprint(i), uint64(i+1), time.Duration(i+1)*time.Second))
	}
	for i := range count {
		at, _ := table.NextExpiry()
		table.Expire(at - 1)
		early := table.Get(fmt.Sprint(i)).Deleted()
		table.Expire(at)
		if early || at != time.Duration(i+1)*time.Second || table.Stats().Count != count-i-1 {
			t.Fatalf("at %v the counts are %+v", at, table.Stats())
		}
	}
	if _, more := table.NextExpiry(); more || table.Stats().Bytes != 0 {
		t.Errorf("the counts end at %+v", table.Stats())
	}
}

func TestAnExpiredValueBeatsItselfAndLosesToTheNext(t *testing.T) {
	onTime := tableOf(expiring("a", 2, time.Second))
	onTime.Expire(time.Second)
	late := tableOf(write("a", 1, "older"))
	late.Offer(time.Minute, expiring("a", 2, time.Second))
	if late.Digest() != onTime.Digest() {
		t.Errorf("a table that got it late has %q", contents(late, 0))
	}
	younger := fromTable(expiring("a", 2, time.Second))
	younger.Published = time.Second
	onTime.Offer(time.Second, younger)
	wantContents(t, onTime, "a=")
	onTime.Offer(time.Second, write("a", 3, "next"))
	wantContents(t, onTime, "a=next")
}

func TestAReplacedValueDoesNotExpireItsSuccessor(t *testing.T) {
	table := tableOf()
	for version := uint64(1); version < 100; version++ {
		table.Offer(0, expiring("a", version, time.Second))
	}
	if len(table.expiries) > 4 {
		t.Errorf("%d expiries are held for one topic", len(table.expiries))
	}
	table.Offer(0, write("a", 100, "lasts"))
	table.Expire(time.Hour)
	wantContents(t, table, "a=lasts")
}
