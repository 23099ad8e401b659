package procs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// Await calls probe, with a pause between the calls, until it returns nil. It fails if the process
// exits or ctx ends. Several calls of Await may run concurrently.
func (m *Member) Await(ctx context.Context, pause time.Duration, probe func(context.Context) error) error {
	p := m.process
	if p == nil {
		return fmt.Errorf("procs: %s ended while it started: %s", m.Name, m.unexpectedExit)
	}
	var last error
	for {
		err := probe(ctx)
		if err == nil {
			return nil
		}
		if ctx.Err() == nil { // otherwise err only repeats that ctx has ended
			last = err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("procs: %s is not ready: %w", m.Name, errors.Join(last, ctx.Err()))
		case <-p.Done():
			return fmt.Errorf("procs: %s ended while it started: %v", m.Name, p.Cmd.ProcessState)
		case <-time.After(pause):
		}
	}
}

// Ready waits until the member answers a quorum read. It fails like Await.
func (m *Member) Ready(ctx context.Context) error {
	return m.Await(ctx, 20*time.Millisecond, m.quorumRead)
}

// Ready waits until every member answers a quorum read.
func (c *Cluster) Ready(ctx context.Context) error {
	for _, m := range c.Members {
		if err := m.Ready(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (m *Member) quorumRead(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.Client+"/v2/keys/probe?quorum=true", nil)
	if err != nil {
		return err
	}
	resp, err := secure.HTTPClient().Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotFound {
		return fmt.Errorf("answers %s", resp.Status)
	}
	return nil
}

// Answers returns nil if the member answers on a new connection within the timeout. It needs no
// quorum.
func (m *Member) Answers(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.Client+"/version", nil)
	if err != nil {
		return fmt.Errorf("procs: %w", err)
	}
	resp, err := oneShotClient().Do(req)
	if err != nil {
		return fmt.Errorf("procs: ask %s: %w", m.Name, err)
	}
	return resp.Body.Close()
}
