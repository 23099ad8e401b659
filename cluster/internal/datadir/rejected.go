package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// rejectedFile records that a directory is an old copy, or differs from the majority. The evidence does not
// last: each start raises the boot count, and a new leader does not know how long the log was.
//
// The first line is rejectedSubject, and the rest is the reason. Earlier releases ignore the file.
const rejectedFile = "rejected"

// rejectedSubject names what a rejection holds for. A recovery changes the lineage, and so ends it.
func (id *Identity) rejectedSubject() string {
	return fmt.Sprintf("member %x, lineage %q\n", id.MemberID, id.Lineage)
}

// Reject makes CheckNotRejected fail at later starts. It returns the reason of its first call, with advice and
// any error from storing it.
func (d *Claimed) Reject(reason error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	reason = recoverFirstError{reason}
	if !d.rejection.CompareAndSwap(nil, &reason) {
		return d.Rejection()
	}
	return d.recordLocked(rejectedFile, reason)
}

// recoverFirstError adds the advice for a cluster without a quorum. It goes before RejoinAdvice, which discards data.
type recoverFirstError struct{ error }

func (e recoverFirstError) Unwrap() error { return e.error }

func (e recoverFirstError) Error() string {
	const advice = "if the others are no quorum, stop all members and run witan recover on all their directories"
	if cause, found := strings.CutSuffix(e.error.Error(), RejoinAdvice); found {
		return cause + advice + "; otherwise " + RejoinAdvice
	}
	return e.error.Error() + "; " + advice
}

// Rejection returns the reason that this process has given to Reject, or nil. It takes no lock.
func (d *Claimed) Rejection() error {
	if reason := d.rejection.Load(); reason != nil {
		return *reason
	}
	return nil
}

// Rejected returns the reason that a start has given to Reject, or "" if no record holds for this identity.
func (id *Identity) Rejected(dir string) (reason string, _ error) {
	record, err := os.ReadFile(filepath.Join(dir, rejectedFile))
	if reason, holds := strings.CutPrefix(string(record), id.rejectedSubject()); holds {
		return strings.TrimSpace(reason), nil
	}
	return "", err
}

// CheckNotRejected returns an error if an earlier start has called Reject. It removes a record that has ended.
func (d *Claimed) CheckNotRejected() error {
	path := filepath.Join(d.Path, rejectedFile)
	reason, err := d.Identity.Rejected(d.Path)
	if reason != "" {
		return fmt.Errorf("%s (found earlier, and recorded in %s; witan export and witan recover still read the directory)", reason, path)
	}
	if err == nil {
		err = os.Remove(path)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}
