package datadir

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/durable"
)

// RejoinAdvice tells the operator how to replace a member whose data is unusable.
const RejoinAdvice = "remove the member from the cluster (etcdctl member remove ID), move its data directory aside, " +
	"add it again (etcdctl member add NAME URL) and start it with --initial-cluster-state=existing"

// LossAdvice is RejoinAdvice for a member that may be the only one.
const LossAdvice = RejoinAdvice + "; if it was the only member, restore a backup (witan restore) into another directory, because this one may hold newer keys"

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
