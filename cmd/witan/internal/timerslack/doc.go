// Package timerslack lets Linux end the process's timed sleeps a little later, which saves CPU.
//
// While a goroutine is in a system call, a thread of the Go runtime polls every 20 µs plus the timer
// slack (see prctl(2)), to give the processor to another goroutine. Under a load of writes the raft
// log is nearly always in an fsync, and with the default slack of 50 µs that polling takes up to a
// sixth of a member's CPU.
//
// The price is that timers, and the hand-over of a goroutine to an idle core, may be later by the
// difference. Wake-ups by the network, the disk or another thread are not delayed.
package timerslack
