package failover

import (
	"context"
	"sync"
	"time"
)

// moment is the time at which something first happens. It is safe for concurrent use.
type moment struct {
	once   sync.Once
	passed chan struct{}
	at     time.Time
}

func newMoment() *moment { return &moment{passed: make(chan struct{})} }

func (m *moment) mark() {
	m.once.Do(func() {
		m.at = time.Now()
		close(m.passed)
	})
}

func (m *moment) await(ctx context.Context) (time.Time, error) {
	select {
	case <-m.passed:
		return m.at, nil
	case <-ctx.Done():
		return time.Time{}, context.Cause(ctx)
	}
}
