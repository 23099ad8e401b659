package systemd

import (
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/rs/zerolog"
)

// StartWatchdog sends systemd the keep-alive messages that WatchdogSec= asks
// for, until stop is called. Without that setting it does nothing.
//
// It calls probe before each message: while probe blocks, no message is sent,
// and systemd restarts the process. The probe must not wait for other members,
// because a restart does not bring back a quorum.
func StartWatchdog(probe func(), log zerolog.Logger) (stop func()) {
	timeout, _ := daemon.SdWatchdogEnabled(false) // 0 if the setting is invalid
	if timeout <= 0 {
		return func() {}
	}
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		ticker := time.NewTicker(timeout / 4)
		defer ticker.Stop()
		for {
			probe()
			if err := Notify(daemon.SdNotifyWatchdog); err != nil {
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
