package config

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
)

// V3 holds the flags for the key space of the v3 API.
type V3 struct {
	_ section `title:"Keys of the v3 API" env:"WITAN ETCD"`

	CompactionMode      string `flag:"auto-compaction-mode" default:"periodic" validate:"omitempty,oneof=periodic revision" help:"how --auto-compaction-retention is measured: periodic (in time) or revision (in revisions)"`
	CompactionRetention string `flag:"auto-compaction-retention" alias:"experimental-auto-compaction-retention" help:"how much history to keep: a number of hours, a duration such as 30m, or a number of revisions; 0 keeps all history (default one hour or 100000 revisions, whichever is more)"`
	QuotaBytes          int    `flag:"quota-backend-bytes" help:"reject puts when the keys and values exceed this size; with 0, only the disk limits them"`
	MaxTxnOps           int    `flag:"max-txn-ops" default:"128" validate:"min=1" help:"maximum number of operations in a transaction"`

	WatchProgress time.Duration `flag:"watch-progress-notify-interval" alias:"experimental-watch-progress-notify-interval" default:"10m" help:"how often an idle watch receives the current revision, if it has requested progress notifications; the minimum is 100ms"`

	Retention cluster.Retention // the first two flags; set by Config.Validate
}

// parseRetention sets Retention. As in etcd, a bare number counts hours or revisions, by the mode,
// and in the mode revision a time counts a revision for each nanosecond.
func (f *V3) parseRetention() error {
	f.Retention = cluster.Retention{}
	text := f.CompactionRetention
	number, notNumber := strconv.ParseInt(text, 10, 64)
	age, notTime := time.ParseDuration(text)
	byRevision := f.CompactionMode == "revision"
	if !byRevision {
		notTime = (*duration)(&age).Set(text)
	}
	switch {
	case text == "":
	case notNumber == nil && number == 0 || notTime == nil && age == 0:
		f.Retention.All = true
	case byRevision && notNumber == nil && number > 0:
		f.Retention.Revisions = number
	case byRevision && age > 0:
		f.Retention.Revisions = int64(age)
	case byRevision:
		return fmt.Errorf("--auto-compaction-retention: %q is not a number of revisions, which --auto-compaction-mode=revision needs", text)
	case notNumber == nil && number > 0:
		f.Retention.Age = time.Duration(min(number, math.MaxInt64/int64(time.Hour))) * time.Hour
	case age > 0:
		f.Retention.Age = age
	default:
		return fmt.Errorf("--auto-compaction-retention: %q is not a number of hours, or a time such as 30m", text)
	}
	return nil
}

func (f *V3) warnings() []string {
	if age, _ := time.ParseDuration(f.CompactionRetention); age > 0 && f.CompactionMode == "revision" {
		return []string{fmt.Sprintf("--auto-compaction-retention: %q has no effect as a time: with --auto-compaction-mode=revision it keeps %d revisions, as in etcd; "+
			"write a number of revisions, or use the mode periodic", f.CompactionRetention, int64(age))}
	}
	return nil
}
