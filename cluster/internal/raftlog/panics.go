package raftlog

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/durable"
)

// Dragonboat and Pebble report disk errors and damage by panicking. Where they do so in a call of
// ours, the panic is recovered. In their own goroutines that is impossible, but they log the reason
// first, so the logger halts the member before the panic happens.

// panicHandler is called by the loggers with the text of an imminent panic. It is global because
// the loggers are. With several members in one process, the last one started has it.
var panicHandler atomic.Pointer[func(text string)]

// openHosts counts the hosts of this process. Only tests have more than one.
var openHosts atomic.Int32

// HaltOnPanic makes panics in Dragonboat's and Pebble's goroutines call Config.Halt instead. While
// serving returns false, a panic that names no disk error is reported as a damaged log, which is
// the usual cause during the start.
//
// With several hosts in the process the panic happens, because its text does not say whose it is.
// Halting the wrong member would leave the right one blocked without a message.
func (h *Host) HaltOnPanic(serving func() bool) {
	h.onPanic = func(text string) {
		if openHosts.Load() > 1 {
			return
		}
		err := errors.New(firstLine(text))
		if serving() || mentionsDiskError(text) {
			h.cfg.Halt(datadir.DiskError("raft", err))
		} else {
			h.cfg.Halt(h.damaged("the raft log", err))
		}
	}
	panicHandler.Store(&h.onPanic)
}

// recoverDamage is deferred around reads of the log, and stores a panic in *err. That includes
// runtime errors, because damaged data causes them in Pebble.
func recoverDamage(err *error) {
	switch p := recover().(type) {
	case nil:
	case error:
		*err = p
	default:
		*err = errors.New(firstLine(p))
	}
}

// panicError converts a panic during a write into an error. A runtime error is a bug and not a disk
// error, so it panics again.
func panicError(p any) error {
	switch p := p.(type) {
	case runtime.Error:
		panic(p)
	case error:
		return p
	}
	return fmt.Errorf("%v", p)
}

// mentionsDiskError reports whether a text gives EIO or ENOSPC as its cause. Some errors reach
// us only as text.
func mentionsDiskError(text string) bool {
	return durable.NamesErrno(text, unix.EIO, unix.ENOSPC)
}

// firstLine formats a panic value without the stack trace that it may contain.
func firstLine(p any) string {
	line, _, _ := strings.Cut(fmt.Sprint(p), "\n")
	return line
}
