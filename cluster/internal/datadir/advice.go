package datadir

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/util/durable"
)

// RejoinAdvice tells the operator how to replace a member whose data is unusable.
const RejoinAdvice = "remove the member from the cluster (witanctl member remove ID), move its data directory aside, " +
	"add it again (witanctl member add NAME URL) and start it with --initial-cluster-state=existing " +
	"(a member with a cluster key does all that by itself once its directory is moved aside)"

// SalvageAdvice tells the operator how to get at the keys of a damaged directory.
const SalvageAdvice = "run witan recover on the data directory, which changes nothing and says what can be saved, " +
	"or restore a backup (witan restore) into another directory, because this one may hold newer keys"

// LossAdvice is RejoinAdvice for a member that may hold the last copy.
const LossAdvice = "if it was the only member, or the others are no quorum, " + SalvageAdvice + "; otherwise " + RejoinAdvice

// DiskError wraps the error of a failed write, and adds advice that depends on the cause: a full
// disk, too many open files, or a faulty disk. what names the operation.
func DiskError(what string, err error) error {
	advice := "nothing is written any more, because earlier writes may have been lost; check the disk, then start the member again"
	switch {
	case errors.Is(err, unix.ENOSPC), durable.NamesErrno(err.Error(), unix.ENOSPC):
		advice = "nothing is written any more; free some space, then start the member again"
	case strings.Contains(err.Error(), unix.EMFILE.Error()): // Dragonboat's panics carry only text
		advice = "raise the limit of open files (ulimit -n), then start the member again"
	}
	return fmt.Errorf("cluster: %s: %w: %s", what, err, advice)
}
