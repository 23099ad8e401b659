package cluster

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
)

// halt reports a disk error and blocks for ever. Nothing may be written after such an error, and a
// retry is unsafe: after a failed fsync the next one succeeds although data is lost. If halt
// returned, its caller would continue or, inside Dragonboat, panic. Close then leaves the files as
// a crash would.
//
// Before the phase OpeningLog, and so on an offline member, halt does nothing and the caller
// handles the error.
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

// haltGroup halts the member for an error of a key group's store. If halt returns, it returns that
// error with advice for the operator.
func (n *Node) haltGroup(group int, err error) error {
	if errors.Is(err, keyspace.ErrOtherLineage) {
		err = fmt.Errorf("%w; %s", err, datadir.LossAdvice)
	}
	err = datadir.DiskError(fmt.Sprintf("group %d", group), err)
	n.halt(err)
	return err
}

// unlessHalted runs one part of the start. If the member halts meanwhile, it returns the reason and
// leaves that part's goroutine blocked.
func (n *Node) unlessHalted(part func() error) error {
	done := make(chan error, 1)
	go func() { done <- part() }()
	select {
	case err := <-done:
		if n.life.HaltErr() == nil {
			return err
		}
	case <-n.life.Stopped():
	}
	return n.life.HaltErr()
}

// panicked converts a recovered value into an error. A runtime error is a bug and not a disk error,
// so it panics again.
func panicked(p any) error {
	switch p := p.(type) {
	case runtime.Error:
		panic(p)
	case error:
		return p
	}
	return fmt.Errorf("%v", p)
}

// panics is the handler for panics in Dragonboat's goroutines. It is global because Dragonboat's
// logger is. With several nodes in one process, the last one started has it.
//
//nolint:gochecknoglobals // see loggerOnce
var panics atomic.Pointer[func(string)]

// takePanics makes this node halt when Dragonboat panics. It must not be in effect while raft is
// opened or closed, where panics are recovered instead.
func (n *Node) takePanics() {
	f := func(text string) { n.halt(n.raftPanicked(text)) }
	n.panics = &f
	panics.Store(n.panics)
}

// raftPanicked converts the text of a Dragonboat panic into an error with advice. During the start,
// the usual cause is a damaged log.
func (n *Node) raftPanicked(text string) error {
	err := errors.New(firstLine(text))
	if !n.life.Reached(lifecycle.Serving) && !mentionsDiskError(text) {
		return n.logDamaged("the raft log", err)
	}
	return datadir.DiskError("raft", err)
}

// mentionsDiskError reports whether a text contains the message of EIO or ENOSPC. Some errors reach
// us only as text.
func mentionsDiskError(text string) bool {
	return strings.Contains(text, unix.EIO.Error()) || strings.Contains(text, unix.ENOSPC.Error())
}

func (n *Node) leavePanics() { panics.CompareAndSwap(n.panics, nil) }
