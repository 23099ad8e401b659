// Package timerslack lets Linux end the process's timed sleeps a little later, which saves CPU.
//
// While a goroutine is in a system call, a thread of the Go runtime polls every 20 µs plus the timer
// slack (see prctl(2)), to give the processor to another goroutine. Under a load of writes the raft
// log is nearly always in an fsync, and with the default slack of 50 µs that polling takes up to a
// sixth of a member's CPU.
//
// A quiet member gains too, because an idle thread sleeps briefly before it steals a goroutine that has
// just been woken. With a longer sleep, the thread that woke the goroutine usually runs it first.
//
// The price is that such a hand-over, and any timer of an idle process, may be later by the slack.
// Wake-ups by the network, the disk or another thread are not delayed, so a lone read or write is not
// either. cluster/DETAILS.md lists the requests that do wait for a short timer.
package timerslack
