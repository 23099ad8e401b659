package datadir

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

const (
	// restartsFile holds Restarts. It only feeds a metric, so it is not synced, and may be missing or damaged.
	restartsFile = "restarts.json"
	maxRestarts  = 100
	// recentRestart is the window of witan_recent_restarts, which doctor and the alert WitanMemberRestarting name.
	recentRestart = 30 * time.Minute
)

// Restarts are the times of a member's latest starts, without its first.
type Restarts []time.Time

// RecordRestart adds the present to the restarts of a locked data directory, and returns them.
func RecordRestart(dir string) (all Restarts) {
	path := filepath.Join(dir, restartsFile)
	if data, err := os.ReadFile(path); err != nil || json.Unmarshal(data, &all) != nil {
		all = nil
	}
	all = append(all[max(len(all)+1-maxRestarts, 0):], time.Now().UTC())
	if data, err := json.Marshal(all); err == nil {
		_ = os.WriteFile(path, data, 0o600)
	}
	return all
}

// Recent counts the restarts of the last half hour.
func (r Restarts) Recent() (count int) {
	for _, at := range r {
		if age := time.Since(at); age >= 0 && age < recentRestart {
			count++
		}
	}
	return count
}
