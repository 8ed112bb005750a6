// Package top is the lab in a terminal: the peers, their links, and keys that break and heal.
package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

const (
	// every is how often the lab is asked. It answers in a millisecond.
	every = 300 * time.Millisecond
	// maxSaid is how many of the last outcomes are shown.
	maxSaid = 6
	// maxText is how much of a message can be typed.
	maxText = 400
)

// Lab is what is needed of a control.Client.
type Lab interface {
	Status(ctx context.Context) (*control.Status, error)
	Send(ctx context.Context, q control.SendRequest) (*control.Sent, error)
	Fault(ctx context.Context, q control.FaultRequest) (*control.Outcome, error)
}

// Run shows the lab until the person leaves, or ctx ends.
func Run(ctx context.Context, lab Lab, in io.Reader, out io.Writer) error {
	st, err := lab.Status(ctx)
	if err != nil {
		return err
	}
	p := tea.NewProgram(newModel(ctx, lab, st), tea.WithContext(ctx), tea.WithInput(in), tea.WithOutput(out), tea.WithoutSignalHandler())
	if _, err := p.Run(); err != nil && !errors.Is(err, tea.ErrProgramKilled) && !errors.Is(err, tea.ErrInterrupted) {
		return err
	}
	return nil
}

type model struct {
	ctx    context.Context
	lab    Lab
	status *control.Status
	err    error // why the lab does not answer
	chosen int   // a peer's number
	typing bool
	text   []rune
	help   bool
	said   []string // the newest last
	width  int
	height int
}

func newModel(ctx context.Context, lab Lab, st *control.Status) *model {
	m := &model{ctx: ctx, lab: lab, status: st, width: 80, height: 24}
	if len(st.Peers) > 0 {
		m.chosen = st.Peers[0].Number
	}
	return m
}

type (
	looked struct {
		status *control.Status
		err    error
	}
	told string
	tick struct{}
)

func (m *model) Init() tea.Cmd { return m.look }

func (m *model) look() tea.Msg {
	st, err := m.lab.Status(m.ctx)
	return looked{st, err}
}

func (m *model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case looked:
		if m.err = msg.err; msg.err == nil {
			m.status = msg.status
		}
		return m, tea.Tick(every, func(time.Time) tea.Msg { return tick{} })
	case tick:
		return m, m.look
	case told:
		m.said = append(m.said, string(msg))
		m.said = m.said[max(0, len(m.said)-maxSaid):]
	case tea.WindowSizeMsg:
		m.width, m.height = msg.Width, msg.Height
	case tea.KeyPressMsg:
		if m.typing {
			return m, m.typed(msg)
		}
		return m, m.key(msg.String())
	}
	return m, nil
}

// faults are the keys that do something to the chosen peer.
var faults = map[string]string{"x": "kill", "s": "stop", "r": "restart", "p": "pause", "space": "pause", "i": "isolate"}

func (m *model) key(key string) tea.Cmd {
	if fault := faults[key]; fault != "" {
		if len(m.status.Peers) == 0 {
			return nil
		}
		switch p := m.status.Peers[m.index()]; {
		case fault == "stop" && !p.Alive:
			fault = "start"
		case fault == "pause" && p.Paused:
			fault = "resume"
		}
		return m.fault(fleet.Order{Fault: fault, Peers: m.name()})
	}
	switch key {
	case "q", "ctrl+c", "esc":
		return tea.Quit
	case "?":
		m.help = !m.help
	case "up", "k":
		m.move(-1)
	case "down", "j":
		m.move(1)
	case "m", "enter":
		m.typing, m.text = true, nil
	case "c":
		return m.fault(fleet.Order{Fault: "partition", Groups: "half"})
	case "h":
		return m.fault(fleet.Order{Fault: "heal"})
	case "+":
		return m.fault(fleet.Order{Fault: "scale", Count: m.ownPeers() + 1})
	case "-":
		return m.fault(fleet.Order{Fault: "scale", Count: m.ownPeers() - 1})
	}
	return nil
}

// ownPeers counts the living peers without the visitors, as a scale does.
func (m *model) ownPeers() int {
	n := m.status.Figures.Peers
	for i := range m.status.Peers {
		if p := &m.status.Peers[i]; p.Alive && p.Visitor {
			n--
		}
	}
	return n
}

func (m *model) typed(msg tea.KeyPressMsg) tea.Cmd {
	switch msg.String() {
	case "esc", "ctrl+c":
		m.typing = false
	case "enter":
		m.typing = false
		if text := string(m.text); text != "" {
			from := m.name()
			return func() tea.Msg {
				sent, err := m.lab.Send(m.ctx, control.SendRequest{From: from, Text: text, Title: true})
				if err != nil {
					return told(err.Error())
				}
				return told(sent.Text)
			}
		}
	case "backspace":
		m.text = m.text[:max(0, len(m.text)-1)]
	default:
		if r := []rune(msg.Key().Text); len(m.text)+len(r) <= maxText {
			m.text = append(m.text, r...)
		}
	}
	return nil
}

// fault has the lab do something, and waits for how the mesh takes it, while all else goes on.
func (m *model) fault(order fleet.Order) tea.Cmd {
	return func() tea.Msg {
		o, err := m.lab.Fault(m.ctx, control.FaultRequest{Order: order, Wait: true})
		if err != nil {
			return told(err.Error())
		}
		return told(o.Text)
	}
}

func (m *model) index() int {
	return max(0, slices.IndexFunc(m.status.Peers, func(p watch.PeerView) bool { return p.Number == m.chosen }))
}

func (m *model) move(by int) {
	if n := len(m.status.Peers); n > 0 {
		m.chosen = m.status.Peers[min(n-1, max(0, m.index()+by))].Number
	}
}

func (m *model) name() string { return fmt.Sprint(m.chosen) }
