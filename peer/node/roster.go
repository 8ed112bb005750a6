package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/roll"
	"hearsay/peer/internal/sending"
	table "hearsay/peer/internal/values"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/wire"
)

// MissingMember is a machine that was in the mesh, has not said goodbye, and does not answer. Only peers with Config.Roster are missed.
type MissingMember struct {
	Name    string `json:"name"`
	Addr    string `json:"addr"`    // its last one
	Release string `json:"release"` // likewise
	// AwayMS is the time since a peer first missed it. It is 0 for the first few seconds.
	AwayMS int64 `json:"away_ms"`
}

// ErrNotMissing is the error of ForgetMember for a name that is not in MemberList.Missing.
var ErrNotMissing = errors.New("no machine of that name is missing")

const (
	// enlistEvery is how often a peer writes its own record, at most, and enlistAgainAfter when it tries again at a full roster.
	enlistEvery      = time.Second
	enlistAgainAfter = time.Minute
	// namedMissing is how many missing machines a sentence names.
	namedMissing = 5
)

// roster is a node's part in the list of the mesh's machines, whose rules package roll has. The loop owns its state.
type roster struct {
	shell  *shell.Shell
	sender *sending.Sender
	rng    *rand.Rand
	name   string
	topic  string // of its record
	own    roll.Record
	retain time.Duration
	listed bool // Config.Roster: without it the node only reads the roster

	call     roll.Call
	timer    *time.Timer // fires at the call's deadline; nil until that has had one
	begun    bool        // it knows the mesh's values, so it may write
	enlisted bool        // the table has had this run's record
	writing  bool        // a write of that record is planned
	revision uint64      // of that record, when it was last looked at
	refused  uint64      // how often the roster was full
}

func newRoster(sh *shell.Shell, sender *sending.Sender, cfg *Config) *roster {
	return &roster{
		shell: sh, sender: sender, rng: shell.NewRand(cfg.Seed), name: cfg.Name, topic: roll.Topic(cfg.Name), retain: cfg.Retain,
		own:    roll.Record{Release: cfg.release(), RetainMS: cfg.Retain.Milliseconds()},
		listed: cfg.Roster && !cfg.visitor(),
	}
}

// ForgetMember takes a missing machine off the list of Members, at all peers. It is listed again if it returns.
func (n *Node) ForgetMember(ctx context.Context, name string) error {
	asking, cancel := context.WithTimeout(ctx, DefaultMembersFor)
	defer cancel()
	list, err := n.Members(asking)
	if err != nil {
		return err
	}
	if err := list.checkMissing(name); err != nil {
		return err
	}
	post := recordPost(name, nil)
	_, err = n.sender.Post(ctx, &post, sending.Options{})
	return err
}

// checkMissing says why a name is not that of a missing machine.
func (l *MemberList) checkMissing(name string) error {
	alike := slices.IndexFunc(l.Missing, func(m MissingMember) bool { return strings.EqualFold(m.Name, name) })
	switch {
	case slices.ContainsFunc(l.Missing, func(m MissingMember) bool { return m.Name == name }):
		return nil
	case l.present()[name]:
		return fmt.Errorf("%w: %q is in the mesh; stop its peer, and it leaves the list by itself", ErrNotMissing, name)
	case alike >= 0:
		return fmt.Errorf("%w: upper and lower case differ; did you mean %q?", ErrNotMissing, l.Missing[alike].Name)
	case len(l.Missing) == 0:
		return fmt.Errorf("%w, nor is any other; a peer that was stopped cleanly needs no forgetting", ErrNotMissing)
	}
	return fmt.Errorf("%w: check the spelling; `peer members` lists those that are (%d, such as %q)", ErrNotMissing, len(l.Missing), l.Missing[0].Name)
}

// present has the names of the peers that answer or are linked.
func (l *MemberList) present() map[string]bool {
	names := map[string]bool{}
	for _, m := range l.Members {
		names[m.Name] = true
	}
	for _, m := range l.Silent {
		names[m.Name] = true
	}
	return names
}

// recordPost sets a machine's record, or without a text deletes it. It is in no log, and each disk saves it soon.
func recordPost(name string, text []byte) outbox.Post {
	return outbox.Post{Topic: roll.Topic(name), Text: text, Keep: true, Transient: true, Headers: []Header{{Key: table.UrgentHeader, Value: "1"}}}
}

// begin is called once the node knows the mesh's values. Machines may have gone while it was off.
func (r *roster) begin(now time.Time, addr netip.AddrPort) {
	r.own.Addr = addr.String()
	r.begun = r.listed
	r.planEnlisting(0)
	r.doubt(now)
}

// tend runs in each turn, and notices that this peer's record has changed.
func (r *roster) tend() {
	if !r.begun {
		return
	}
	var revision uint64
	if v := r.shell.Mesh.Log().ValueTable().Get(r.topic); v != nil {
		revision = v.Revision
	}
	if revision == r.revision {
		return
	}
	r.revision = revision
	if !r.isEnlisted() {
		r.planEnlisting(enlistEvery)
	}
}

// isEnlisted reports whether the table has a true record of this peer. Once it has had one, that of a peer with the same name will do:
// the two would otherwise take turns for ever.
func (r *roster) isEnlisted() bool {
	v := r.shell.Mesh.Log().ValueTable().Get(r.topic)
	if v == nil {
		return false
	}
	record, ok := roll.Parse(v.Text)
	return ok && !record.Marked() && (r.enlisted || record == r.own)
}

func (r *roster) planEnlisting(wait time.Duration) {
	if r.begun && !r.writing {
		r.writing = true
		r.shell.After(wait, r.enlist)
	}
}

func (r *roster) enlist(time.Time) {
	r.writing = false
	var err error
	if r.begun && !r.isEnlisted() {
		err = r.sender.SetOwn(recordPost(r.name, r.own.Text()), nil)
	}
	switch {
	case err == nil:
		r.enlisted = true
	case errors.Is(err, table.ErrFull):
		r.refused++
		r.shell.Warn("this peer is not on the roster, so no peer will miss it", "err", err)
		r.planEnlisting(enlistAgainAfter)
	default:
		r.planEnlisting(enlistEvery)
	}
}

// sayGoodbye deletes the record of a node that stops.
func (r *roster) sayGoodbye() {
	if !r.begun {
		return
	}
	r.begun = false
	if err := r.sender.SetOwn(recordPost(r.name, nil), nil); err != nil {
		r.shell.Warn("this peer cannot take itself off the roster, so `peer members` will list it as missing", "err", err)
	}
}

// doubt plans a roll call.
func (r *roster) doubt(now time.Time) {
	if r.begun {
		r.call.Doubt(now, r.rng)
		r.planCall(now)
	}
}

// planCall has advance run at the call's deadline.
func (r *roster) planCall(now time.Time) {
	switch due := r.call.Deadline(); {
	case due.IsZero():
	case r.timer == nil:
		r.timer = r.shell.After(due.Sub(now), r.advance)
	default:
		r.timer.Reset(due.Sub(now))
	}
}

func (r *roster) advance(now time.Time) {
	if !r.begun {
		return
	}
	send := func() bool { return len(r.unmarked(now, nil)) > 0 && r.post(roll.CallTopic) }
	if result := r.call.Advance(now, send); result != nil {
		r.mark(now, result)
	}
	r.planCall(now)
}

// post publishes a message of a roll call, and reports whether it could. If not, the next call of Members raises the doubt again.
func (r *roster) post(topic string) bool {
	_, err := r.sender.PostOwn(outbox.Post{Topic: topic, TTL: roll.AnswerWithin}, wire.Context{}, false)
	return err == nil
}

// receive takes another peer's message of a roll call.
func (r *roster) receive(m *Message) {
	if m.Topic == roll.AnswerTopic {
		r.call.Answered(m.Name)
	} else if r.listed {
		r.call.Called(r.shell.Now())
		r.post(roll.AnswerTopic)
	}
}

// unmarked returns the machines without a mark that have not answered a call, and are no neighbors.
func (r *roster) unmarked(called time.Time, answered map[string]bool) []roll.Machine {
	near := map[string]bool{r.name: true}
	for _, link := range r.shell.Mesh.Status(r.shell.Now()).Links {
		near[link.Name] = true
	}
	absent := roll.Absent(r.machines(), called, answered)
	return slices.DeleteFunc(absent, func(m roll.Machine) bool { return m.Marked() || near[m.Name] })
}

func (r *roster) mark(now time.Time, result *roll.Result) {
	values := r.shell.Mesh.Log().ValueTable()
	for _, m := range r.unmarked(result.CalledAt, result.Answered) {
		marked, ttl := m.Mark(now.Sub(result.DoubtedAt), r.retain)
		post := recordPost(m.Name, marked.Text())
		post.TTL = ttl
		old := values.Get(post.Topic)
		if old == nil { // its topic is none that a peer writes
			continue
		}
		version := result.MarkVersion(old.Version)
		values.Backdate(version)
		if r.sender.SetOwn(post, func(time.Time, *wire.Head) (uint64, error) { return version, nil }) != nil {
			r.doubt(now)
			return
		}
	}
}

func (r *roster) machines() []roll.Machine {
	list := roll.Machines(r.shell.Mesh.Log().Values(roll.Filters()))
	slices.SortFunc(list, func(a, b roll.Machine) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// addMissing adds to a list the machines that it lacks.
func (r *roster) addMissing(list *MemberList, asked, now time.Time) {
	for _, m := range roll.Absent(r.machines(), asked, list.present()) {
		list.Missing = append(list.Missing, MissingMember{Name: m.Name, Addr: m.Addr, Release: m.Release, AwayMS: m.Away(now).Milliseconds()})
		if !m.Marked() { // none of its neighbors keeps the roster, or their call is yet to come
			r.doubt(now)
		}
	}
}

// nameMissing returns the end of a sentence that names the marked machines, or nothing if there are none.
func (r *roster) nameMissing() string {
	var names []string
	for _, m := range r.machines() {
		if m.Marked() && m.Name != r.name {
			names = append(names, m.Name)
		}
	}
	switch more := len(names) - namedMissing; {
	case len(names) == 0:
		return ""
	case more > 0:
		return fmt.Sprintf(" (missing: %s, and %d more)", strings.Join(names[:namedMissing], ", "), more)
	}
	return " (missing: " + strings.Join(names, ", ") + ")"
}
