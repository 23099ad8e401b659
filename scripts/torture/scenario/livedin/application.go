package livedin

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// pastEvents is more than the default of --event-history.
const pastEvents = 105_000

// application is the user app, which makes about eight requests a second.
type application struct {
	agedtest.Application
	password string
	urls     []string // with the user and the password
	tasks    []*task
}

// task is a part of the application. It runs once a second, through each member in turn.
type task struct {
	agedtest.Task
	last atomic.Pointer[error] // the result of the last round
}

const addUser = `witanctl user add app:%s
witanctl role add app
for dir in app devices services queues; do witanctl role grant app --path "/$dir/*" --readwrite; done
witanctl user grant app --roles app`

// moveIn starts the members, and the application with its user and its settings.
func moveIn(ctx context.Context, s *site) error {
	if err := s.start(ctx, s.cluster.Members...); err != nil {
		return err
	}
	a := &application{password: rand.Text(), urls: s.clientURLs()}
	a.Application = agedtest.Application{Client: s.client(), Dir: "/app", Service: "web", Queue: "orders"}
	if s.config.HTTPS {
		for i, url := range a.urls {
			a.urls[i] = "https://app:" + a.password + "@" + procs.Address(url)
		}
		if _, err := s.sh(ctx, prelude+fmt.Sprintf(addUser, a.password)); err != nil {
			return err
		}
	}
	if err := s.await(ctx, patience, func() error { return a.WriteSettings(ctx, a.urls[0]) }); err != nil {
		return err
	}
	for _, t := range a.Tasks() {
		a.tasks = append(a.tasks, &task{Task: t})
	}
	s.app = a
	for _, t := range a.tasks {
		s.background(ctx, func(ctx context.Context) { a.repeat(ctx, t) })
	}
	return s.await(ctx, patience, a.works)
}

// background runs f until stop is called or the run shuts down.
func (s *site) background(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	stop = func() { cancel(); running.Wait() }
	s.Defer(stop)
	return stop
}

func (a *application) repeat(ctx context.Context, t *task) {
	for round := 0; ctx.Err() == nil; round++ {
		next := time.Now().Add(time.Second)
		var err error
		for skipped := range a.urls {
			if err = t.Do(ctx, a.urls[(round+skipped)%len(a.urls)], round); !errors.Is(err, syscall.ECONNREFUSED) {
				break
			}
		}
		t.last.Store(&err)
		_ = harness.Sleep(ctx, time.Until(next))
	}
}

// works fails unless the last round of each task has succeeded.
func (a *application) works() error {
	for _, t := range a.tasks {
		if last := t.last.Load(); last == nil {
			return fmt.Errorf("the application's %s: no response yet", t.Name)
		} else if *last != nil {
			return fmt.Errorf("the application's %s: %w", t.Name, *last)
		}
	}
	return nil
}

// age pushes the writes of the settings out of both histories. That of v3 keeps at least an hour, so it is compacted by hand.
func age(ctx context.Context, s *site) error {
	s.Logf("writing %d changes, so that the history overflows", pastEvents)
	for done := 0; done < pastEvents; done += agedtest.ReportsPerBatch {
		err := s.await(ctx, patience, func() error { return s.app.Report(ctx, s.app.urls[0], done) })
		if err != nil {
			return err
		}
	}
	if _, err := s.sh(ctx, prelude+`witanctl v3 compaction "$(witanctl v3 get /app/status -w json | jq .header.revision)"`); err != nil {
		return err
	}
	return s.await(ctx, patience, func() error { return s.holds(ctx, "min(witan_history_oldest_index) > 1000") })
}
