package browser

import (
	"bytes"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/local"
	"hearsay/lab/internal/maelstrom/nodefleet"
	"hearsay/lab/internal/watch"
)

// The pictures of the page that the manual shows, of peers that are processes:
//
//	go test -run TestPictures -pictures ../../../../../docs/pictures .
var pictures = flag.String("pictures", "", "write pictures of the page into this folder")

func TestMain(m *testing.M) {
	local.Main() // this program in another role: a peer
	nodefleet.Main()
	isolate()
	os.Exit(m.Run())
}

// maxPicture is how large a picture may be that is kept with the sources.
const maxPicture = 100 << 10

// keep writes a picture with a palette of 256 colours, which takes a third of the bytes and nobody sees.
func (p *page) keep(name string) {
	p.t.Helper()
	if *pictures == "" {
		p.t.Skip("no -pictures FOLDER")
	}
	p.keepPart(name, image.Rect(0, 0, math.MaxInt32, math.MaxInt32))
}

// keepPart is keep for a part of the screen.
func (p *page) keepPart(name string, part image.Rectangle) {
	p.t.Helper()
	full, err := png.Decode(bytes.NewReader(run(p, chromedp.CaptureScreenshot())))
	if err != nil {
		p.t.Fatal(err)
	}
	part = part.Intersect(full.Bounds())
	few := image.NewPaletted(part, palette(full))
	draw.Draw(few, part, full, part.Min, draw.Src)
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, few); err != nil {
		p.t.Fatal(err)
	}
	if out.Len() > maxPicture {
		p.t.Errorf("%s takes %d bytes", name, out.Len())
	}
	if err := os.WriteFile(filepath.Join(*pictures, name+".png"), out.Bytes(), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// palette is the colours of which there is most, those that are alike counted as one.
func palette(m image.Image) color.Palette {
	count := map[color.RGBA]int{}
	exact := map[color.RGBA]map[color.RGBA]int{}
	b := m.Bounds()
	for y := b.Min.Y; y < b.Max.Y; y++ {
		for x := b.Min.X; x < b.Max.X; x++ {
			c := color.RGBAModel.Convert(m.At(x, y)).(color.RGBA)
			k := color.RGBA{c.R &^ 7, c.G &^ 7, c.B &^ 7, 255}
			count[k]++
			if exact[k] == nil {
				exact[k] = map[color.RGBA]int{}
			}
			exact[k][c]++
		}
	}
	var keys []color.RGBA
	for k := range count {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b color.RGBA) int { return count[b] - count[a] })
	var p color.Palette
	for _, k := range keys[:min(len(keys), 256)] {
		best, most := k, 0
		for c, n := range exact[k] {
			if n > most {
				best, most = c, n
			}
		}
		p = append(p, best)
	}
	return p
}

// startLocal starts a lab whose peers are processes.
func startLocal(t *testing.T, peers int) *lab {
	t.Helper()
	w, err := watch.New(watch.Options{})
	if err != nil {
		t.Fatal(err)
	}
	f, err := local.New(fleet.Config{
		Flags: map[string]string{"links": "2"}, // as in `lab up`
		Env:   []string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=" + w.Endpoint(), "OTEL_BSP_SCHEDULE_DELAY=100"},
	})
	if err != nil {
		t.Fatal(err)
	}
	return startWith(t, 0, peers, w, f)
}

func (p *page) sleep(d time.Duration) { p.t.Helper(); p.do(chromedp.Sleep(d)) }

func TestPictures(t *testing.T) {
	if *pictures == "" {
		t.Skip("no -pictures FOLDER")
	}
	l := startLocal(t, 6)
	l.greet(6)
	p := l.open(screen{width: 1280, height: 740, still: true})
	p.drawn(6)
	p.arrowheads("pulse", 2, 3, 4, 5, 6)
	p.counts("#detail .tree li", 6)
	p.keep("message")
	must(t, l.fleet.Do(t.Context(), fleet.Split([]int{1, 2, 3}, []int{4, 5, 6})))
	l.until("apart for good", func(s *watch.State) bool { return s.Faults[len(s.Faults)-1].Healed > 0 })
	p.sleep(4 * time.Second) // each side finds its tree
	l.say(2, "only half hears this")
	p.sleep(1700 * time.Millisecond)
	p.pick("only half hears this")
	p.sleep(1500 * time.Millisecond)
	p.keep("split")
	p.quiet()
	for _, m := range l.watch.State().Messages {
		if m.From == 0 {
			t.Fatal("peers of another lab on this machine have joined: take the pictures again")
		}
	}
}

// TestPicturesOfSimulated shows flooding, and a message on its way through a tree of thirty.
func TestPicturesOfSimulated(t *testing.T) {
	if *pictures == "" {
		t.Skip("no -pictures FOLDER")
	}
	for name, peers := range map[string]int{"flooding": 6, "tree": 30} {
		t.Run(name, func(t *testing.T) {
			l := start(t, 0, peers)
			l.settled(peers)
			p := l.open(screen{width: 1280, height: 740})
			p.drawn(peers)
			l.traced(4, "along the tree", peers-1)
			p.pick("along the tree")
			if name == "flooding" {
				p.click("#broadcast-flood")
				p.until("flooding", `hearsay.lab.broadcast === "flood"`)
				must(t, l.fleet.Sleep(t.Context(), time.Second))
				l.traced(4, "over every link", peers-1)
				p.pick("over every link")
			} else {
				eval[bool](p, `(hearsay.route.go(3), true)`)
			}
			p.sleep(3 * time.Second)
			p.keep(name)
			p.quiet()
		})
	}
}

// TestPicturesOfMany shows more peers than one can count, as one mesh and cut in two.
func TestPicturesOfMany(t *testing.T) {
	if *pictures == "" {
		t.Skip("no -pictures FOLDER")
	}
	for _, n := range []int{50, 200} {
		l := start(t, 0, n)
		l.warm()
		p := l.open(desk)
		p.drawn(n)
		p.sleep(4 * time.Second)
		l.say(2, "good morning")
		p.sleep(800 * time.Millisecond)
		p.picture(filepath.Join(*pictures, fmt.Sprintf("%d.png", n)))
		p.quiet()
		l.stop()
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
