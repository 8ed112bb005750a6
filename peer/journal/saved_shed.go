package journal

import (
	"time"

	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// A folder may hold much more than the log, as after its limit was lowered. So Saved sheds the oldest messages while it is being
// filled. Of those it keeps two kinds, which enter the log and leave it again as they would have:
//
//   - the winner among the kept messages of each topic, since it may be the last copy of a value;
//   - the last of each publisher, which gives the publisher its mark, and leaves no hole before the messages that stay.

// shedShare of the log's limit, or of what is held if that is more, is gathered between two sheddings.
const shedShare = 4

// Fit makes s hold little more than a log of so many bytes has room for. Call it before Add.
func (s *Saved) Fit(logBytes int) {
	s.limit = logBytes
	s.shedAt = logBytes + logBytes/shedShare
}

// weight is less than what the message counts in the log, so none is shed that would fit.
func (m *runMessage) weight() int { return int(m.size) + EntryBytes }

// shed drops the oldest messages, as long as newer ones fill the log.
func (s *Saved) shed() {
	all := make([][]runMessage, len(s.runs))
	weight := 0
	for i, run := range s.runs {
		run.sort()
		all[i] = run.messages
		weight += weightOf(run.messages)
	}
	h := newByNextMessage(s.runs)
	for len(h) > 0 && weight-h[0].messages[0].weight() >= s.limit {
		_, m := h.take()
		weight -= m.weight()
	}
	winners := topicWinners{}
	for i, run := range s.runs {
		old := all[i][:len(all[i])-len(run.messages)]
		for j := range old {
			winners.offer(run.id, &old[j], s.body(&old[j]))
		}
	}
	needed := winners.messages()
	s.weight = 0
	for i, run := range s.runs {
		old := len(all[i]) - len(run.messages)
		var stay []runMessage
		for j := range old {
			if m := &all[i][j]; j == old-1 || needed[m] {
				stay = append(stay, *m)
			}
		}
		s.dropped += old - len(stay)
		run.messages = append(stay, run.messages...)
		s.weight += weightOf(run.messages)
	}
	s.repack()
	s.shedAt = s.weight + max(s.weight, s.limit)/shedShare
}

func weightOf(messages []runMessage) (sum int) {
	for i := range messages {
		sum += messages[i].weight()
	}
	return sum
}

// repack frees the blocks that are less than half used, and moves their bodies to the last.
func (s *Saved) repack() {
	used := make([]int, len(s.blocks)-1)
	for _, run := range s.runs {
		for _, m := range run.messages {
			if int(m.block) < len(used) {
				used[m.block] += int(m.size)
			}
		}
	}
	sparse := func(block int) bool { return block < len(used) && 2*used[block] <= len(s.blocks[block].bytes) }
	for _, run := range s.runs {
		for i := range run.messages {
			if m := &run.messages[i]; sparse(int(m.block)) {
				s.keep(m, &Record{Body: s.body(m), Context: s.context(m)})
			}
		}
	}
	for block := range used {
		if sparse(block) {
			s.blocks[block].bytes = nil
		}
	}
}

// topicWinners has for each topic the kept message that wins, and of its copies the newest.
type topicWinners map[string]topicWinner

type topicWinner struct {
	stamp     values.Stamp
	published time.Duration
	message   *runMessage
}

func (w topicWinners) offer(origin wire.Origin, m *runMessage, body []byte) {
	head, size := keptHead(origin, m.seq, body)
	if size == 0 {
		return
	}
	stamp := values.StampOf(&head, origin, m.seq)
	best, known := w[head.Topic]
	if !known || stamp.Beats(best.stamp) || stamp == best.stamp && m.published > best.published {
		w[head.Topic] = topicWinner{stamp, m.published, m}
	}
}

func (w topicWinners) messages() map[*runMessage]bool {
	set := make(map[*runMessage]bool, len(w))
	for _, winner := range w {
		set[winner.message] = true
	}
	return set
}
