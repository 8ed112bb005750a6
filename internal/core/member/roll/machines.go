package roll

import (
	"slices"
	"sort"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// This file decodes the roster's values, and decides which machine a running peer is.

// Runs is a set of running peers. It maps each peer's ID to its name.
type Runs map[wire.ID]string

// state is what a value of the roster says about its machine.
type state int

const (
	listed  state = iota // The value is a record, which may be marked as missing.
	stopped              // The machine has deleted its own record.
	removed              // Another peer has deleted the record, or it has expired.
)

// Machine is a decoded value of the roster. For a stopped machine, the Record has only the fields
// that the headers of the deletion give.
type Machine struct {
	Record
	Name    string
	Topic   string // Unlike the name, the topic is unique.
	Written time.Time

	state    state
	expired  bool                  // The record was marked, and its time to live has ended.
	revision uint64                // The revision of the value in the table.
	parting  [maxPartingMarks]mark // The last messages of a stopped machine. Unused entries are zero.
	// superseded means that the machine has since run a release that knows no folder IDs, and
	// so has a second record under its name.
	superseded bool
}

// decode returns the machine that v describes, or nil if no peer would write v. started is when
// this peer started.
func decode(v *values.Value, started time.Time) *Machine {
	name, ok := nameOf(v.Topic)
	if !ok {
		return nil
	}
	m := &Machine{Name: name, Topic: v.Topic, Written: started.Add(v.Published), revision: v.Revision}
	switch {
	case !v.Deleted():
		if m.Record, ok = Parse(v.Text); !ok {
			return nil
		}
	case v.Name == name && !v.Expired && values.Header(v.Headers, removedHeader) == "":
		m.state = stopped
		m.Addr = values.Header(v.Headers, addrHeader)
		m.Folder = values.Header(v.Headers, folderHeader) != ""
		m.FolderID = values.Header(v.Headers, folderIDHeader)
		copy(m.parting[:], partingMarks(v.Headers))
	default:
		m.state = removed
		m.expired = v.Expired
		return m
	}
	if m.Run == "" && !m.Marked() {
		m.Run = v.Origin.ID()
	}
	return m
}

// Away returns how long the machine has been missing or stopped, or zero if it is neither.
func (m *Machine) Away(now time.Time) time.Duration {
	if !m.isAbsent() {
		return 0
	}
	return max(now.Sub(m.Written), 0) + time.Duration(m.AwayMS)*time.Millisecond
}

// isAbsent reports whether the machine is marked as missing, or was stopped.
func (m *Machine) isAbsent() bool { return m.Marked() || m.state == stopped }

// directory caches the decoded values of the roster.
type directory struct {
	revision uint64    // The table's RosterRevision when the directory was built.
	until    time.Time // When the first stopped machine stops counting, or zero if there is none.
	builds   uint64    // How often the directory was built.

	all       []*Machine          // All values, sorted by topic.
	byTopic   map[string]*Machine // The values of the field all.
	allByName map[string][]*Machine

	// These fields have only the machines that count. Those have a record, or were stopped within
	// the retention time.
	machines []*Machine // Sorted by topic.
	byRun    map[wire.ID]*Machine
	byName   map[string][]*Machine
}

// directory returns the decoded roster. The result is valid until the next call.
func (r *Roster) directory(now time.Time) *directory {
	table, d := r.peer.Log.ValueTable(), &r.decoded
	if d.revision == table.RosterRevision() && (d.until.IsZero() || now.Before(d.until)) {
		return d
	}
	known := d.byTopic
	*d = directory{
		revision: table.RosterRevision(), builds: d.builds + 1,
		byTopic: map[string]*Machine{}, byRun: map[wire.ID]*Machine{}, byName: map[string][]*Machine{},
		allByName: map[string][]*Machine{},
	}
	for _, v := range table.Roster() {
		m := known[v.Topic]
		if m == nil || m.revision != v.Revision {
			m = decode(v, r.started)
		}
		if m != nil {
			d.add(m, now, r.peer.Retain)
		}
	}
	return d
}

// add must be called in the order of the topics, so that a name's topic precedes its namesakes.
func (d *directory) add(m *Machine, now time.Time, retain time.Duration) {
	d.all = append(d.all, m)
	d.byTopic[m.Topic] = m
	d.allByName[m.Name] = append(d.allByName[m.Name], m)
	first := d.byTopic[Topic(m.Name)]
	m.superseded = first != nil && first.supersedes(m)
	expires := m.Written.Add(retain)
	if m.state == removed || m.superseded || m.state == stopped && !now.Before(expires) {
		return
	}
	if m.state == stopped && (d.until.IsZero() || expires.Before(d.until)) {
		d.until = expires
	}
	d.machines = append(d.machines, m)
	d.byName[m.Name] = append(d.byName[m.Name], m)
	if m.Run != "" {
		d.byRun[m.Run] = m
	}
}

// supersedes reports whether m is a newer record of the same machine as namesake, from a release
// that knows no folder IDs.
func (m *Machine) supersedes(namesake *Machine) bool {
	isOldFormat := m.Folder && m.FolderID == ""
	isNewer := namesake.isAbsent() || namesake.Written.Before(m.Written)
	return m != namesake && namesake.state != removed && isOldFormat && isNewer && m.isAt(namesake.Addr)
}

// find returns the machine that a running peer is, or nil.
//
// A peer that has just started has not written its record yet, and a peer without a folder ID may
// never do so. Then the name decides, unless several folders have that name.
func (d *directory) find(id wire.ID, name string) *Machine {
	if m := d.byRun[id]; m != nil && m.Name == name {
		return m
	}
	namesakes := d.byName[name]
	if len(namesakes) == 1 || len(namesakes) > 1 && namesakes[0].FolderID == "" {
		return namesakes[0]
	}
	return nil
}

// findAll returns the topics of the machines that the given peers are.
func (d *directory) findAll(runs Runs) map[string]bool {
	found := make(map[string]bool, len(runs))
	for id, name := range runs {
		if m := d.find(id, name); m != nil {
			found[m.Topic] = true
		}
	}
	return found
}

// Machines returns the machines that have a record, sorted by name, except this machine and the given peers.
func (r *Roster) Machines(now time.Time, except Runs) (list []Machine) {
	d := r.directory(now)
	skipped := d.findAll(except)
	for _, m := range d.machines {
		if m.state == listed && !skipped[m.Topic] && !r.isOwn(m) {
			list = append(list, *m)
		}
	}
	return sortByName(list)
}

func sortByName(list []Machine) []Machine {
	sort.SliceStable(list, func(i, j int) bool { return list[i].Name < list[j].Name })
	return list
}

// Missing returns the machines that have not answered a request that was sent at the time asked.
// It omits machines that joined later, because they did not receive the request, and covered records.
func (r *Roster) Missing(now, asked time.Time, answered Runs) []Machine {
	d := r.directory(now)
	return slices.DeleteFunc(r.unanswered(now, asked, answered), func(m Machine) bool { return d.isCovered(&m) })
}

// unanswered is like Missing, but includes covered records.
func (r *Roster) unanswered(now, asked time.Time, answered Runs) (list []Machine) {
	for _, m := range r.Machines(now, answered) {
		if m.Marked() || m.Written.Before(asked) {
			list = append(list, m)
		}
	}
	return list
}

// AbsentTopics returns the topics to delete when an operator removes the machines with the given name. It spares the
// machines that are present. A peer may wait for a machine without a record, and the topic of the name ends that wait.
func (r *Roster) AbsentTopics(now time.Time, name string, present Runs) (topics []string) {
	d := r.directory(now)
	spared := d.findAll(present)
	for _, m := range d.byName[name] {
		if !spared[m.Topic] {
			topics = append(topics, m.Topic)
		}
	}
	if topics == nil {
		return []string{Topic(name)}
	}
	return topics
}
