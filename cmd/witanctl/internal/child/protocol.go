package child

import (
	"syscall"
	"time"
)

// witanctl and the supervisor exchange gob over a socket pair: one job and any
// number of orders in one direction, reports in the other. Both are the same
// executable, so the format needs no version.

// instant is a reading of the system's monotonic clock, which processes share.
type instant int64

func (i instant) add(d time.Duration) instant { return i + instant(d) }

// job is what a supervisor runs.
type job struct {
	Argv, Env   []string
	OwnGroup    bool
	KeepDaemons bool    // also when witanctl dies
	Expiry      *expiry // nil without a lease
}

// expiry says when to stop the job unless a later expiry arrives.
type expiry struct {
	At    instant
	Grace time.Duration
}

// order has one field set.
type order struct {
	Signal syscall.Signal // for the command alone
	Expiry *expiry
	Stop   *stop
	Leave  bool // end the supervisor and leave what still runs
}

// stop ends the processes of a job: SIGTERM after Delay, and SIGKILL after Grace more.
type stop struct {
	Delay, Grace time.Duration
	KeepDaemons  bool // spare processes that have left the session
}

// report is the state of a job. The supervisor sends it after the start, after
// the command's exit, and as its last act.
type report struct {
	Pid       int
	Failure   string // why it has not started
	Exited    bool
	Status    syscall.WaitStatus // SIGKILL until it has exited, since it does not outlive the supervisor
	Expired   bool
	Over      bool // this is the last report
	Leftovers int  // processes that were signalled after the command's exit
}
