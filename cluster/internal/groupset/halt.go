package groupset

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// halt reports a disk error and blocks for ever. Nothing may be written after such an error, and a
// retry is unsafe: after a failed fsync the next one succeeds although data is lost. If halt
// returned, its caller would continue or, inside Dragonboat, panic. Close then leaves the files as
// a crash would.
//
// Before the phase OpeningLog, halt does nothing and the caller handles the error.
func (s *Set) halt(err error) {
	if !s.Life.Reached(lifecycle.OpeningLog) {
		return
	}
	if lost := s.Dir.Lock.Check(); lost != nil {
		err = lost // the lost directory is the real cause
	}
	s.Life.Halt(err)
	select {}
}

// haltGroup halts the member for an error of a group's store. If halt returns, it returns that
// error with advice for the operator.
func (s *Set) haltGroup(group string, err error) error {
	if errors.Is(err, raftgroup.ErrOtherLineage) {
		err = fmt.Errorf("%w; %s", err, datadir.LossAdvice)
	}
	if errors.Is(err, strictjson.ErrNotUnderstood) { // the disk is not at fault
		err = fmt.Errorf("cluster: group %s: %w", group, err)
	} else {
		err = datadir.DiskError("group "+group, err)
	}
	s.halt(err)
	return err
}
