// Package kafka has the workload kafka, a set of append-only logs. This file has the clients.
// log.go records what they observe, and judge.go checks it.
package kafka

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload"
)

// These constants reproduce the behavior of Maelstrom's kafka clients.
const (
	// One in assignEvery operations assigns new keys to its client. One in catchUpEvery of those assignments includes all
	// keys with unpolled messages.
	assignEvery  = 64
	catchUpEvery = 3
	// clientLifetime is how long a client lives on average before a fresh one replaces it.
	clientLifetime = 30 * time.Second
	// The final polls are finalPollEvery apart, and last at most finalPollsFor.
	finalPollEvery = 200 * time.Millisecond
	finalPollsFor  = 10 * time.Second
)

const (
	// maxPollKeys limits the keys in one poll, so that the response stays under MaxLine. The Kafka exercises that ship
	// with the lab use about 600 keys. In a longer run, the final polls get finalPollsFor of time for every maxPollKeys
	// keys.
	maxPollKeys = 1000
	// rereadKeys is how many keys one final poll requests, once every message has been returned by some poll. Maelstrom
	// requests all keys in one poll. The lab does not, because a correct node that fetches each message from a
	// key-value service would time out on a busy host.
	rereadKeys = 50
)

// Workload generates and checks the operations of the kafka workload.
type Workload struct {
	c         workload.Client
	h         *history.History
	keys      *workload.Keyspace
	logs      []*kafkaLog // By the number of the key.
	consumers map[*history.Session]*consumer
	replaceAt time.Time // When the next client is replaced.
	findings  history.Findings

	finalUntil time.Time // The deadline of the final polls, by the clock Client.Awake. It is zero until they begin.
	finalPolls []*finalPoll
}

var (
	_ workload.Driver   = (*Workload)(nil)
	_ workload.Finisher = (*Workload)(nil)
)

// finalPoll is one of the polls at the end of a scenario. Its operation consists of the poll and a commit, so the poll
// can be answered even though the operation fails.
type finalPoll struct {
	*history.Operation
	answered bool
}

// consumer is the state of one client.
type consumer struct {
	positions map[*kafkaLog]*position // It has an entry for each assigned key.
	caughtUp  map[*kafkaLog]bool      // The keys that its final polls have read to their end.
	pollAt    time.Time               // When its next final poll is due.
}

// position is how far a client has read a key since the key was assigned.
type position struct {
	next int64   // The offset that the next poll asks for.
	last *polled // The last poll that returned a message, or nil.
}

// New returns the workload.
func New(c workload.Client, h *history.History) *Workload {
	return &Workload{c: c, h: h, keys: workload.NewKeyspace(c.Rand()), consumers: map[*history.Session]*consumer{}}
}

func (k *Workload) log(key int) *kafkaLog {
	for len(k.logs) <= key {
		k.logs = append(k.logs, newKafkaLog(strconv.Itoa(len(k.logs))))
	}
	return k.logs[key]
}

// logNamed returns nil for a key that no client has used.
func (k *Workload) logNamed(key string) *kafkaLog {
	i, err := strconv.Atoi(key)
	if err != nil || i < 0 || i >= len(k.logs) || k.logs[i].key != key {
		return nil
	}
	return k.logs[i]
}

func (k *Workload) consumer(s *history.Session) *consumer {
	if k.consumers[s] == nil {
		k.consumers[s] = &consumer{positions: map[*kafkaLog]*position{}, caughtUp: map[*kafkaLog]bool{}}
	}
	return k.consumers[s]
}

// replace simulates a client's crash and replacement: the session gets a new client name, and loses its assigned keys.
func (k *Workload) replace(s *history.Session) {
	s.Name = k.c.NewClientName()
	delete(k.consumers, s)
}

// Operate starts a send, a poll, or an assignment of keys.
func (k *Workload) Operate(s *history.Session) {
	if !k.c.Now().Before(k.replaceAt) {
		if !k.replaceAt.IsZero() {
			k.replace(s)
		}
		k.replaceAt = k.c.Now().Add(clientLifetime / time.Duration(len(k.c.Sessions())))
	}
	op := k.c.Begin(s)
	switch rng := k.c.Rand(); {
	case rng.IntN(assignEvery) == 0:
		k.assign(op, rng.IntN(catchUpEvery) == 0)
	case rng.IntN(2) == 0:
		k.send(op)
	default:
		k.poll(op, func() {})
	}
}

func (k *Workload) send(op *history.Operation) {
	key, msg := k.keys.NextWrite()
	log := k.log(key)
	s := &sent{Operation: op, key: log.key, record: record{msg: msg}}
	log.sends = append(log.sends, s)
	k.c.Call(op, workload.Call{
		Body:  protocol.Body{Type: protocol.TypeSend, Key: protocol.MustMarshal(log.key), Msg: &msg},
		Field: "offset",
		Parse: func(field json.RawMessage) string {
			var ok bool
			if s.offset, ok = offsetOf(field); !ok {
				return "put the offset, even if it is 0, as a whole number into the field offset"
			}
			return ""
		},
		Then: func() { log.takeSend(s) },
	})
}

// assign gives a client new keys. As in Maelstrom, it asks for their committed offsets but starts each new key at 0.
func (k *Workload) assign(op *history.Operation, catchUp bool) {
	logs := []*kafkaLog{k.log(k.keys.NextRead())}
	for _, log := range k.logs {
		if catchUp && log.hasUnpolled() && log != logs[0] && len(logs) < maxPollKeys {
			logs = append(logs, log)
		}
	}
	var keys []string
	for _, log := range logs {
		keys = append(keys, log.key)
	}
	var listed map[string]int64
	k.c.Call(op, workload.Call{
		Body:  protocol.Body{Type: protocol.TypeListCommits, Keys: keys},
		Field: "offsets",
		Parse: func(field json.RawMessage) (remedy string) {
			listed, remedy = parseOffsets(field)
			return remedy
		},
		Then: func() {
			k.consumer(op.Session).assign(logs)
			for _, log := range logs {
				k.noteWrongCommit(op, log, listed)
			}
		},
	})
}

// assign replaces the client's keys. A key that it already had keeps its position.
func (c *consumer) assign(logs []*kafkaLog) {
	old := c.positions
	c.positions = map[*kafkaLog]*position{}
	for _, log := range logs {
		c.positions[log] = old[log]
		if old[log] == nil {
			c.positions[log] = &position{}
		}
	}
}

// poll asks for the new messages of a client's keys, and then commits the highest offsets that it got.
func (k *Workload) poll(op *history.Operation, answered func()) {
	client := k.consumer(op.Session)
	from := map[string]int64{}
	for log, p := range client.positions {
		from[log.key] = p.next
	}
	var msgs map[string][]pair
	k.c.Call(op, workload.Call{
		Body:  protocol.Body{Type: protocol.TypePoll, Offsets: from},
		Field: "msgs",
		Parse: func(field json.RawMessage) (remedy string) {
			msgs, remedy = parseMsgs(field)
			return remedy
		},
		Then: func() {
			answered()
			highest := map[*kafkaLog]int64{}
			for _, key := range slices.Sorted(maps.Keys(msgs)) {
				if log, offset := k.takePoll(op, client, key, msgs[key]); log != nil {
					highest[log] = offset
				}
			}
			if len(highest) > 0 {
				k.commit(op, highest)
			}
		},
	})
}

func (k *Workload) commit(op *history.Operation, highest map[*kafkaLog]int64) {
	offsets := map[string]int64{}
	for log, offset := range highest {
		offsets[log.key] = offset
		log.commits.request(offset)
	}
	k.c.Call(op, workload.Call{
		Body: protocol.Body{Type: protocol.TypeCommit, Offsets: offsets},
		Then: func() {
			for log := range highest {
				log.commits.acknowledge(op.Node, k.c.Now())
			}
		},
	})
}

// Finish makes the final polls. New clients poll all keys from offset 0, until each client has caught up or the
// deadline has passed.
func (k *Workload) Finish() (done bool) {
	if k.finalUntil.IsZero() {
		k.finalUntil = k.c.Awake().Add(finalPollsFor * time.Duration(1+len(k.logs)/maxPollKeys))
		for _, s := range k.c.Sessions() {
			k.replace(s)
		}
	}
	done = true
	for _, s := range k.c.Sessions() {
		if k.h.NodeOf(s).Running() && k.pollToEnd(s) {
			done = false
		}
	}
	return done
}

// pollToEnd starts a client's next final poll if that is due, and reports whether the client has more to do.
func (k *Workload) pollToEnd(s *history.Session) (busy bool) {
	client := k.consumer(s)
	if !k.c.IsFree(s) || k.c.Now().Before(client.pollAt) {
		return true
	}
	if !k.c.Awake().Before(k.finalUntil) || !client.assignBehind(k.logs) {
		return false
	}
	client.pollAt = k.c.Now().Add(finalPollEvery)
	poll := &finalPoll{Operation: k.c.Begin(s)}
	k.finalPolls = append(k.finalPolls, poll)
	k.poll(poll.Operation, func() { poll.answered = true })
	return true
}

// assignBehind assigns the keys that the client has not read to the end, and reports whether there are any. If some keys
// have a message that no client has polled, it assigns only those, because such a message fails the run.
func (c *consumer) assignBehind(all []*kafkaLog) bool {
	var urgent, others []*kafkaLog
	for _, log := range all {
		if p := c.positions[log]; p != nil && p.next > log.highest {
			c.caughtUp[log] = true
		}
		switch {
		case len(log.sightings) == 0 || c.caughtUp[log]:
		case slices.ContainsFunc(log.sightings, func(s *sighting) bool { return s.poll == nil }):
			urgent = append(urgent, log)
		default:
			others = append(others, log)
		}
	}
	behind := urgent[:min(len(urgent), maxPollKeys)]
	if len(behind) == 0 {
		behind = others[:min(len(others), rereadKeys)]
	}
	c.assign(behind)
	return len(behind) > 0
}
