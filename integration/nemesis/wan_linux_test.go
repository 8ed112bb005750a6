package nemesis_test

import (
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"hearsay/internal/testkit"
)

const (
	// wanDelay is how long a packet travels, so the round trip is 80 ms.
	wanDelay = 40 * time.Millisecond
	// wanBuffer is how long a packet may wait for its turn. A router drops further ones.
	wanBuffer = 250 * time.Millisecond
)

// A wan is a slow line between two LANs. The test's own namespace routes between them, through a TUN device for each direction,
// since not every kernel has netem. So TCP itself meets the delay, and a cut is as silent as a real one.
type wan struct{ there, back *lane }

// A lane is one direction of a wan.
type lane struct {
	cut            atomic.Bool
	bytes, dropped atomic.Int64 // of the IP packets that it has carried; packets that a cut has dropped
}

// newWAN joins the hosts of two LANs, at a rate in bits a second.
func newWAN(w *workspace, near, far []*peer, rate int) *wan {
	w.must(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	w.must(os.WriteFile("/proc/sys/net/ipv4/conf/all/rp_filter", []byte("0"), 0))
	return &wan{newLane(w, near, far[0].lan, rate), newLane(w, far, near[0].lan, rate)}
}

func newLane(w *workspace, hosts []*peer, to *lan, rate int) *lane {
	from := hosts[0].lan
	name := "wan" + from.bridge
	device := openTUN(w, name)
	w.must(os.WriteFile("/proc/sys/net/ipv4/conf/"+name+"/rp_filter", []byte("0"), 0))
	table := strconv.Itoa(1000 + int(lanCount.Add(1)))
	w.run("ip", "link", "set", name, "up", "txqueuelen", "10000")
	w.run("ip", "route", "add", "default", "dev", name, "table", table)
	w.run("ip", "rule", "add", "iif", from.bridge, "to", to.subnet+"0/24", "table", table)
	for _, p := range hosts {
		p.run(p.onHost("ip", "route", "add", to.subnet+"0/24", "via", from.subnet+"254")...)
	}
	l := new(lane)
	underway := make(chan ipPacket, 1<<16)
	var running sync.WaitGroup
	running.Go(func() { l.take(device, underway, rate) })
	running.Go(func() {
		for p := range underway {
			time.Sleep(time.Until(p.arrives))
			if l.cut.Load() {
				l.dropped.Add(1)
				continue
			}
			l.bytes.Add(int64(len(p.data)))
			_, _ = device.Write(p.data) // a packet may get lost
		}
	})
	w.t.Cleanup(func() {
		w.must(device.Close())
		running.Wait()
	})
	return l
}

type ipPacket struct {
	data    []byte
	arrives time.Time
}

// take reads packets until the device is closed, and gives each its time of arrival.
func (l *lane) take(device *os.File, underway chan<- ipPacket, rate int) {
	defer close(underway)
	var free time.Time // when the line has sent all that waits
	for {
		data := make([]byte, 1500)
		n, err := device.Read(data)
		if err != nil {
			return
		}
		if now := time.Now(); free.Before(now) {
			free = now
		}
		if time.Until(free) < wanBuffer {
			free = free.Add(time.Duration(8*n) * time.Second / time.Duration(rate))
			underway <- ipPacket{data[:n], free.Add(wanDelay)}
		}
	}
}

func openTUN(w *workspace, name string) *os.File {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		testkit.Missing(w.t, testkit.Root, fmt.Errorf("a slow line needs /dev/net/tun: %w", err))
	}
	request, err := unix.NewIfreq(name)
	w.must(err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	w.must(unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	return os.NewFile(uintptr(fd), name)
}

func (l *wan) setCut(cut bool) {
	l.there.cut.Store(cut)
	l.back.cut.Store(cut)
}

func (l *wan) carried() int64 { return l.there.bytes.Load() + l.back.bytes.Load() }
