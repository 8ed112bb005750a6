package browser

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/gif"
	"image/png"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const (
	// maxAnimation is the size in bytes up to which a README still loads quickly.
	maxAnimation = 1_000_000
	// frameTime is the time between two frames while something moves.
	frameTime = 50 * time.Millisecond
)

// On this screen the picture is about as wide as a README, so the animation is hardly scaled.
var readme = screen{width: 1380, height: 700}

// TestPicturesMove records the README's animation from the page of six real peers: a message, a
// kill, the healing, and a message on the new path. With -pictures it writes lab.gif.
func TestPicturesMove(t *testing.T) {
	l := startLocal(t, 6)
	_, welcome := l.greet(6)
	p := l.open(readme)
	p.press(kb.Escape) // ends the greeting's own repeats
	p.counts("#detail .tree li", 6)
	p.until("at rest", `!hearsay.scene.pulses.moving`)
	f := p.film()

	f.hold(500 * time.Millisecond)
	eval[bool](p, `(hearsay.scene.repeat(hearsay.story.message), true)`)
	f.whileMessageTravels()
	f.hold(600 * time.Millisecond)

	p.click(dot(welcome.Victim))
	p.shows("#detail .links", "neighbor")
	f.hold(time.Second)
	p.click("#do-kill")
	p.until("broken", `hearsay.story.broken.size > 0`)
	f.hold(frameTime)
	p.until("linked again", `[...hearsay.store.links.values()].some((l) => hearsay.story.isNew(l))`)
	for range 28 {
		f.hold(frameTime)
	}
	p.shows("#headline-text", "Healed in")
	p.shows("#detail .spans", "dialled")
	f.hold(2800 * time.Millisecond)

	p.do(chromedp.Focus(chromedp.CSS("#say-text")))
	for _, letter := range "still here" {
		p.press(string(letter))
		f.hold(frameTime)
	}
	p.press(kb.Enter)
	p.until("traced", `hearsay.story.path.length === 4`)
	p.counts("#detail .tree li[data-peer]", 5)
	f.whileMessageTravels()
	f.hold(2 * time.Second)
	p.quiet()

	file := f.encode()
	wantStory(t, file)
	if *pictures != "" {
		must(t, os.WriteFile(filepath.Join(*pictures, "lab.gif"), file, 0o600))
	}
}

func TestTheAnimationOfTheREADMEShowsAMessageAKillAndTheHealing(t *testing.T) {
	file, err := os.ReadFile("../../../../../docs/pictures/lab.gif")
	must(t, err)
	wantStory(t, file)
}

// film takes frames of a page whose clock it moves, so a slow machine records the same frames.
type film struct {
	page   *page
	part   image.Rectangle // the picture and its controls, without the lists beside them
	frames [][]byte        // screenshots as PNG
	delays []int           // for each frame, in hundredths of a second
}

// film stops the clock of the page's animations.
func (p *page) film() *film {
	p.t.Helper()
	eval[bool](p, `(() => {
		window.filmTime = performance.now();
		performance.now = () => filmTime;
		const request = requestAnimationFrame.bind(window);
		window.requestAnimationFrame = (draw) => request(() => draw(filmTime));
		document.body.style.caretColor = "transparent";
		document.getElementById("replay").style.visibility = "hidden"; // Its labels reach into the part.
		return true;
	})()`)
	edges := eval[[]int](p, `["left", "top", "right", "bottom"].map((edge) =>
		Math.round(document.querySelector(".scene").getBoundingClientRect()[edge]))`)
	return &film{page: p, part: image.Rect(edges[0], edges[1], edges[2], edges[3]).Inset(-7)}
}

// hold takes a frame that is shown for some time, and lets that time pass in the page.
func (f *film) hold(d time.Duration) {
	f.page.t.Helper()
	eval[bool](f.page, `new Promise((drawn) => {
		hearsay.scene.redraw();
		requestAnimationFrame(() => requestAnimationFrame(() => drawn(true)));
	})`)
	f.frames = append(f.frames, run(f.page, chromedp.CaptureScreenshot()))
	f.delays = append(f.delays, int(d/(10*time.Millisecond)))
	eval[float64](f.page, fmt.Sprint("filmTime += ", d.Milliseconds()))
}

func (f *film) whileMessageTravels() {
	f.page.t.Helper()
	for eval[bool](f.page, `hearsay.scene.pulses.moving`) {
		f.hold(frameTime)
	}
	f.page.until("the legend rests", `document.querySelector('[data-key="pulse"]').hidden`)
}

func (f *film) decode(i int) *image.RGBA {
	f.page.t.Helper()
	shot, err := png.Decode(bytes.NewReader(f.frames[i]))
	must(f.page.t, err)
	frame := image.NewRGBA(image.Rectangle{Max: f.part.Size()})
	draw.Draw(frame, frame.Rect, shot, f.part.Min, draw.Src)
	return frame
}

// colors returns a palette for the frames that are held, which have all colors that matter. Its
// first color is transparent.
func (f *film) colors() color.Palette {
	var held []*image.RGBA
	for i, delay := range f.delays {
		if delay >= 50 {
			held = append(held, f.decode(i))
		}
	}
	size := held[0].Rect.Size()
	sheet := image.NewRGBA(image.Rect(0, 0, size.X, size.Y*len(held)))
	for i, frame := range held {
		draw.Draw(sheet, frame.Rect.Add(image.Pt(0, i*size.Y)), frame, image.Point{}, draw.Src)
	}
	return append(color.Palette{color.Transparent}, palette(sheet)[:255]...)
}

// encode returns the frames as a GIF. Each has only the pixels that differ from the one before.
func (f *film) encode() []byte {
	colors := f.colors()
	nearest := map[color.RGBA]uint8{}
	movie := &gif.GIF{Delay: f.delays}
	before := image.NewPaletted(f.decode(0).Rect, colors)
	for i := range f.frames {
		frame := f.decode(i)
		changes := image.NewPaletted(frame.Rect, colors)
		changed := image.Rectangle{}
		for at := range changes.Pix {
			x, y := at%changes.Stride, at/changes.Stride
			c := frame.RGBAAt(x, y)
			if nearest[c] == 0 {
				nearest[c] = uint8(1 + colors[1:].Index(c))
			}
			if index := nearest[c]; index != before.Pix[at] {
				before.Pix[at] = index
				changes.Pix[at] = index
				changed = changed.Union(image.Rect(x, y, x+1, y+1))
			}
		}
		if changed.Empty() {
			changed = image.Rect(0, 0, 1, 1)
		}
		part, _ := changes.SubImage(changed).(*image.Paletted)
		movie.Image = append(movie.Image, part)
	}
	movie.Config = image.Config{ColorModel: colors, Width: before.Rect.Dx(), Height: before.Rect.Dy()}
	var file bytes.Buffer
	must(f.page.t, gif.EncodeAll(&file, movie))
	return file.Bytes()
}

// wantStory checks an animation's size, and that its picture shows a message, then broken links,
// then new ones beside them, and then a message again.
func wantStory(t *testing.T, file []byte) {
	t.Helper()
	movie, err := gif.DecodeAll(bytes.NewReader(file))
	must(t, err)
	t.Logf("%d bytes, %d frames", len(file), len(movie.Image))
	if len(file) >= maxAnimation {
		t.Errorf("the animation has %d bytes, want fewer than %d", len(file), maxAnimation)
	}
	canvas := image.NewRGBA(movie.Image[0].Rect)
	var scenes []string
	for _, frame := range movie.Image {
		draw.Draw(canvas, frame.Rect, frame, frame.Rect.Min, draw.Over)
		scenes = append(scenes, sceneOf(canvas))
	}
	scenes = slices.DeleteFunc(scenes, func(scene string) bool { return scene == "" })
	want := []string{"message", "kill", "healing", "message"}
	if got := slices.Compact(scenes); !slices.Equal(got, want) {
		t.Errorf("the animation shows %q, want %q", got, want)
	}
}

// sceneOf names what a frame shows, by the colors of the lines between the headline and the legend.
func sceneOf(frame *image.RGBA) string {
	mesh := image.Rect(20, 80, frame.Rect.Dx()-20, frame.Rect.Dy()-160)
	has := func(want color.RGBA) bool {
		isNear := func(a, b uint8) bool { return max(a, b)-min(a, b) < 12 }
		pixels := 0
		for y := mesh.Min.Y; y < mesh.Max.Y; y++ {
			for x := mesh.Min.X; x < mesh.Max.X; x++ {
				if c := frame.RGBAAt(x, y); isNear(c.R, want.R) && isNear(c.G, want.G) && isNear(c.B, want.B) {
					pixels++
				}
			}
		}
		return pixels > 30
	}
	// These are --dying, --new and --pulse of base.css.
	broken := has(color.RGBA{R: 0xd2, G: 0x1f, B: 0x3c})
	switch {
	case broken && has(color.RGBA{R: 0x2f, G: 0x6b, B: 0xff}):
		return "healing"
	case broken:
		return "kill"
	case has(color.RGBA{R: 0x0c, G: 0x9a, B: 0x76}):
		return "message"
	}
	return ""
}
