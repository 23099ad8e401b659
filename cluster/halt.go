package cluster

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/internal/stored"
)

// halt reports a disk error and blocks for ever. Nothing may be written after such an error, and a
// retry is unsafe: after a failed fsync the next one succeeds although data is lost. If halt
// returned, its caller would continue or, inside Dragonboat, panic. Close then leaves the files as
// a crash would.
//
// Before the phase OpeningLog, halt does nothing and the caller handles the error.
func (n *Node) halt(err error) {
	if !n.life.Reached(lifecycle.OpeningLog) {
		return
	}
	if lost := n.lock.Check(); lost != nil {
		err = lost // the lost directory is the real cause
	}
	n.life.Halt(err)
	select {}
}

// haltGroup halts the member for an error of a group's store. If halt returns, it returns that
// error with advice for the operator.
func (n *Node) haltGroup(group string, err error) error {
	if errors.Is(err, raftgroup.ErrOtherLineage) {
		err = fmt.Errorf("%w; %s", err, datadir.LossAdvice)
	}
	if errors.Is(err, stored.ErrNotUnderstood) { // the disk is not at fault
		err = fmt.Errorf("cluster: group %s: %w", group, err)
	} else {
		err = datadir.DiskError("group "+group, err)
	}
	n.halt(err)
	return err
}

// unlessHalted runs one part of the start or the stop. If the member has halted, or halts meanwhile,
// it returns the reason and does not wait for that part, which may be blocked.
func (n *Node) unlessHalted(part func() error) error {
	if err := n.life.HaltErr(); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- part() }()
	select {
	case err := <-done:
		if n.life.HaltErr() == nil {
			return err
		}
	case <-n.life.Entered(lifecycle.Halted):
	}
	return n.life.HaltErr()
}
