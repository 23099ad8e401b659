package doctor

import (
	"fmt"
	"time"
)

const (
	maxRestarts  = 3                // in 30 minutes, as in the alert WitanMemberRestarting
	steadyUptime = 10 * time.Minute // after which the restarts are over
)

// checkRestarts finds a crash loop, between whose crashes the member looks healthy.
func (f *Findings) checkRestarts(m *Member) {
	if count := m.metrics["witan_recent_restarts"]; count > maxRestarts && time.Since(m.started) < steadyUptime {
		f.add(Warning, fmt.Sprintf("%s keeps restarting: %.0f times in the last 30 minutes", m.label(), count),
			"Unless you restarted it yourself, read what it logged just before each restart: journalctl -u witan, or kubectl logs --previous. "+
				"If the log ends without an error, the member was killed, usually for lack of memory. In that case, give it more memory or lower --memory-limit.")
	}
}
