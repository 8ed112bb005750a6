package uploads

import "time"

// speed measures how fast a client sends. Only the time for which the server waits in a read counts.
type speed struct {
	total        sample
	last, recent sample    // last has at least Grace, and recent is what has followed it
	readingSince time.Time // when the current read began; zero if there is none
}

// sample is some bytes, and how long the server has waited for them.
type sample struct {
	bytes  int
	waited time.Duration
}

func (s sample) plus(other sample) sample {
	return sample{s.bytes + other.bytes, s.waited + other.waited}
}

func (s sample) secondsPerByte() float64 { return s.waited.Seconds() / float64(max(s.bytes, 1)) }

func (s *speed) endRead(now time.Time, bytes int) {
	read := sample{bytes, s.silence(now)}
	s.readingSince = time.Time{}
	s.total = s.total.plus(read)
	s.recent = s.recent.plus(read)
	if s.recent.waited >= Grace {
		s.last = s.recent
		s.recent = sample{}
	}
}

// silence returns how long the current read has taken.
func (s *speed) silence(now time.Time) time.Duration {
	if s.readingSince.IsZero() {
		return 0
	}
	return now.Sub(s.readingSince)
}

// secondsPerByte returns the better and the worse of two estimates: the average, and the last
// second's. They differ for a client that has had a pause, or has slowed down.
func (s *speed) secondsPerByte(now time.Time) (best, worst float64) {
	current := sample{waited: s.silence(now)}
	average := s.total.plus(current).secondsPerByte()
	lately := s.last.plus(s.recent).plus(current).secondsPerByte()
	return min(average, lately), max(average, lately)
}
