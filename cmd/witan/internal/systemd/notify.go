package systemd

import (
	"context"
	"fmt"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// notifyTimeout bounds the wait for room in systemd's socket, so that a full socket cannot hold up a shutdown.
const notifyTimeout = 5 * time.Second

// sending is taken while a message is sent. The library's write has no deadline, so a message that has timed out
// keeps its goroutine, and later messages wait here.
var sending = make(chan struct{}, 1)

// Notify sends a state such as "READY=1" to systemd. It does nothing unless the unit has
// Type=notify.
func Notify(state string) error { return notifyWithin(state, notifyTimeout) }

func notifyWithin(state string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	result := make(chan error, 1)
	select {
	case sending <- struct{}{}:
		go func() {
			_, err := daemon.SdNotify(false, state)
			<-sending
			result <- err
		}()
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		if err != nil {
			return fmt.Errorf("notifying systemd: %w", err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("notifying systemd: its socket has been full for %v", timeout)
	}
}
