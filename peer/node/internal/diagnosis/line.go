package diagnosis

import (
	"time"

	"hearsay/peer/internal/gauge"
)

// lineLogEvery is the least time between two lines of the log about the line. Beside a narrow neighbor the verdict may go back and forth.
const lineLogEvery = time.Minute

// lineLog is what the log has said of the line.
type lineLog struct {
	narrow bool
	at     time.Time
}

// watchLine logs that the line has been measured as narrow, or as wide again.
func (m *Monitor) watchLine(now time.Time) {
	line := m.shell.Mesh.Line()
	narrow := line.Verdict == gauge.Narrow
	if narrow == m.line.narrow || now.Sub(m.line.at) < lineLogEvery {
		return
	}
	m.line = lineLog{narrow, now}
	if narrow {
		m.shell.Log.Info("messages come over a narrow line: this machine's, or that of a neighbor which sends them", "bytes_per_second", line.Rate)
	} else {
		m.shell.Log.Info("messages come over a wide line again")
	}
}
