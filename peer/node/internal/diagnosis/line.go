package diagnosis

import (
	"time"

	"hearsay/internal/core/member/gauge"
)

// lineLogEvery is the minimum interval between log messages about this peer's bandwidth.
// The limit is needed because the measurement can flip between slow and fast if one neighbor has a slow connection.
const lineLogEvery = time.Minute

// lineLog records the last log message about this peer's bandwidth.
type lineLog struct {
	narrow bool
	at     time.Time
}

// watchLine logs when the measured incoming bandwidth becomes low (gauge.Narrow), and when it returns to normal.
func (m *Monitor) watchLine(now time.Time) {
	line := m.shell.Mesh.Line()
	narrow := line.Verdict == gauge.Narrow
	if narrow == m.line.narrow || now.Sub(m.line.at) < lineLogEvery {
		return
	}
	m.line = lineLog{narrow, now}
	if narrow {
		m.shell.Log.Info("messages arrive over a slow connection: either this machine's, or a sending neighbor's", "bytes_per_second", line.Rate)
	} else {
		m.shell.Log.Info("messages arrive over a fast connection again")
	}
}
