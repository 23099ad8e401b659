package systemd

import (
	"os"
	"strconv"
	"time"

	"github.com/rs/zerolog"
)

// StartWatchdog sends systemd the keep-alive messages that WatchdogSec= asks
// for, until stop is called. Without that setting it does nothing.
//
// It calls probe before each message: while probe blocks, no message is sent,
// and systemd restarts the process. The probe must not wait for other members,
// because a restart does not bring back a quorum.
func StartWatchdog(probe func(), log zerolog.Logger) (stop func()) {
	timeout := watchdogTimeout()
	if timeout == 0 {
		return func() {}
	}
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		ticker := time.NewTicker(timeout / 4)
		defer ticker.Stop()
		for {
			probe()
			if err := Notify("WATCHDOG=1"); err != nil {
				log.Warn().Err(err).Msg("the watchdog of systemd was not notified")
			}
			select {
			case <-ticker.C:
			case <-stopping:
				return
			}
		}
	}()
	return func() {
		close(stopping)
		<-stopped
	}
}

// watchdogTimeout returns how long systemd waits for a keep-alive message of
// this process, or 0 if it expects none.
func watchdogTimeout() time.Duration {
	if pid := os.Getenv("WATCHDOG_PID"); pid != "" && pid != strconv.Itoa(os.Getpid()) {
		return 0
	}
	timeout, err := time.ParseDuration(os.Getenv("WATCHDOG_USEC") + "us")
	if err != nil || timeout < time.Microsecond {
		return 0
	}
	return timeout
}
