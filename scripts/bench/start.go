package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// startSample is one start of a cluster, with empty directories or after kill -9.
type startSample struct {
	Workload string `json:"workload"`
	turn
	Keys      int     `json:"keys"`
	ValueSize int     `json:"value_size"`
	Round     int     `json:"round"`
	Write     float64 `json:"write_ms"`       // from exec to the first PUT that was accepted
	Read      float64 `json:"quorum_read_ms"` // from exec to the first quorum GET that was answered
	Memory    memory  `json:"memory"`         // a second after both
}

// settle is the pause after which a started or loaded server is asked for its
// memory.
const settle = time.Second

// retryPause lies between two attempts to reach a server that starts. It is
// the resolution of start times.
const retryPause = time.Millisecond

func quorumRead() shape { return shape{method: "GET", path: keyPath + "?quorum=true"} }

// firstAnswer repeats the request s for key 0 until m answers it, and returns the time of the
// answer. For a GET, 404 counts as an answer.
func (c *cluster) firstAnswer(ctx context.Context, m *procs.Member, s shape) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := m.Await(ctx, retryPause, func(ctx context.Context) error {
		status, err := sendOnce(ctx, procs.Address(m.Client), s)
		if err != nil || status/100 == 2 || status == 404 && s.method == "GET" {
			return err
		}
		return fmt.Errorf("status %d", status)
	})
	if err != nil {
		return time.Time{}, m.WithLog(fmt.Errorf("%s: %w", c.product.name, err))
	}
	return time.Now(), nil
}

// sendOnce sends one request over a connection of its own.
func sendOnce(ctx context.Context, addr string, s shape) (status int, err error) {
	c, err := dial(ctx, addr)
	if err != nil {
		return 0, err
	}
	defer clients{c}.close()
	stop := context.AfterFunc(ctx, clients{c}.close)
	defer stop()
	return c.do(s.requestTo(addr, 64))
}

// timedStart starts c and measures how long it takes until its first member
// serves.
func (c *cluster) timedStart(ctx context.Context) (s startSample, err error) {
	started := time.Now()
	if err := c.StartContext(ctx); err != nil {
		return s, err
	}
	var written, read time.Time
	errs := make(chan error, 1)
	go func() {
		var err error
		read, err = c.firstAnswer(ctx, c.Members[0], quorumRead())
		errs <- err
	}()
	written, err = c.firstAnswer(ctx, c.Members[0], putKey())
	if err := errors.Join(err, <-errs); err != nil {
		return s, err
	}
	s.Server = c.product.name
	s.Write = microseconds(written.Sub(started)) / 1000
	s.Read = microseconds(read.Sub(started)) / 1000
	if err := pause(ctx, settle); err != nil {
		return s, err
	}
	s.Memory, err = c.memory()
	return s, err
}

// pause waits for d, or less if ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
