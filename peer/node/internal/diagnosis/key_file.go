package diagnosis

import (
	"fmt"
	"strings"

	"hearsay/internal/core/doctor"
)

// KeyFileUnusable records and logs why the key file cannot be used. A nil error ends the warning.
// Only the goroutine that reloads the file may call it.
func (m *Monitor) KeyFileUnusable(why error) {
	if why == nil {
		if m.keyFileErr.Swap(nil) != nil {
			m.shell.Log.Info("the key file can be used again", "file", m.cfg.Keys.Path())
		}
		return
	}
	text := why.Error()
	if before := m.keyFileErr.Swap(&text); before == nil || *before != text {
		m.shell.Log.Error("the key file cannot be used; this peer takes no new key from it",
			"cause", string(doctor.KeyFile), "err", why, "keys", m.cfg.Keys.Fingerprints())
	}
}

func (m *Monitor) keyFileWarning() (w Warning, found bool) {
	why := m.keyFileErr.Load()
	if why == nil {
		return w, false
	}
	held := strings.Join(m.cfg.Keys.Fingerprints(), ", ")
	return Warning{
		Cause:  string(doctor.KeyFile),
		Text:   fmt.Sprintf("the key file cannot be used, so this peer takes no new key, and accepts %s: %s", held, *why),
		Remedy: "repair the file before the peer restarts, and rotate the key if others have read it",
	}, true
}
