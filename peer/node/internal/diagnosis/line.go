package diagnosis

import (
	"time"

	"hearsay/internal/core/member/gauge"
)

// lineLogEvery is the minimum interval between log messages about this peer's bandwidth. If a neighbor has a slow connection,
// the measurement can alternate between narrow and wide.
const lineLogEvery = time.Minute

// lineLog records the last log message about this peer's bandwidth.
type lineLog struct {
	narrow bool
	at     time.Time
}

// watchLine logs when the measured bandwidth changes to low (a narrow line), or back to normal (a wide line).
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
