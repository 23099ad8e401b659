package livedin

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

const (
	settings  = 20
	instances = 5

	// pastEvents is more than the default of --event-history.
	pastEvents = 105_000
	batchSize  = 100
)

// application is the user app, which makes about eight requests a second.
type application struct {
	client   *http.Client
	password string
	urls     []string // with the user and the password
	tasks    []*task
}

// task is a part of the application. It runs once a second, through each member in turn.
type task struct {
	name string
	do   func(ctx context.Context, member string, round int) error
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
	a := &application{client: s.client(), password: rand.Text(), urls: s.clientURLs()}
	if s.config.HTTPS {
		for i, url := range a.urls {
			a.urls[i] = "https://app:" + a.password + "@" + procs.Address(url)
		}
		if _, err := s.sh(ctx, prelude+fmt.Sprintf(addUser, a.password)); err != nil {
			return err
		}
	}
	for i := range settings {
		key := fmt.Sprint("/app/settings/option-", i)
		err := s.await(ctx, patience, func() error {
			return cmp.Or(a.put(ctx, a.urls[0]+"/v2/keys"+key+"?value=on", ""), a.put(ctx, a.urls[0]+"/v3/keys/"+key, "on"))
		})
		if err != nil {
			return err
		}
	}
	s.app, a.tasks = a, []*task{
		{name: "status in v2", do: a.statusV2}, {name: "status in v3", do: a.statusV3},
		{name: "instances", do: a.renewInstance}, {name: "lease", do: a.leaseHolder()}, {name: "jobs", do: a.passJob},
	}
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
			if err = t.do(ctx, a.urls[(round+skipped)%len(a.urls)], round); !errors.Is(err, syscall.ECONNREFUSED) {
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
			return fmt.Errorf("the application's %s: no response yet", t.name)
		} else if *last != nil {
			return fmt.Errorf("the application's %s: %w", t.name, *last)
		}
	}
	return nil
}

func (a *application) put(ctx context.Context, url, body string) error {
	return send(ctx, a.client, http.MethodPut, url, body, nil)
}

func (a *application) post(ctx context.Context, url, body string, into any) error {
	return send(ctx, a.client, http.MethodPost, url, body, into)
}

func (a *application) statusV2(ctx context.Context, member string, _ int) error {
	return a.put(ctx, member+"/v2/keys/app/status?value="+time.Now().UTC().Format(time.RFC3339), "")
}

func (a *application) statusV3(ctx context.Context, member string, _ int) error {
	return a.put(ctx, member+"/v3/keys//app/status", time.Now().UTC().Format(time.RFC3339))
}

func (a *application) renewInstance(ctx context.Context, member string, round int) error {
	i := round%instances + 1
	return a.put(ctx, fmt.Sprintf("%s/v2/services/web/web-%d?ttl=15", member, i), fmt.Sprintf("192.0.2.%d:8080", i))
}

// leaseHolder keeps the v3 key /app/leader on a lease, and takes a new lease if that has ended.
func (a *application) leaseHolder() func(context.Context, string, int) error {
	var held string
	return func(ctx context.Context, member string, _ int) error {
		if held != "" {
			var renewed struct{ Result struct{ TTL string } }
			if err := a.post(ctx, member+"/v3/lease/keepalive", `{"ID":"`+held+`"}`, &renewed); err != nil || renewed.Result.TTL != "" {
				return err
			}
		}
		var lease struct{ ID string }
		if err := a.post(ctx, member+"/v3/lease/grant", `{"TTL":15}`, &lease); err != nil {
			return err
		}
		if err := a.put(ctx, member+"/v3/keys//app/leader?lease="+lease.ID, "web-1"); err != nil {
			return err
		}
		held = lease.ID
		return nil
	}
}

// passJob adds a job, and finishes the oldest.
func (a *application) passJob(ctx context.Context, member string, round int) error {
	queue := member + "/v2/queues/orders"
	if err := a.post(ctx, queue+"/jobs", fmt.Sprint("order ", round), nil); err != nil {
		return err
	}
	var claim struct{ ID string }
	if err := a.post(ctx, queue+"/claims", "", &claim); err != nil {
		return err
	}
	return send(ctx, a.client, http.MethodDelete, queue+"/claims/"+claim.ID, "", nil)
}

// age pushes the writes of the settings out of both histories. That of v3 keeps at least an hour, so it is compacted by hand.
func age(ctx context.Context, s *site) error {
	s.Logf("writing %d changes, so that the history overflows", pastEvents)
	ops := make([]string, batchSize)
	for done := 0; done < pastEvents; done += batchSize {
		for i := range ops {
			ops[i] = fmt.Sprintf(`{"op":"set","key":"/devices/%d","value":"{\"report\":%d}"}`, (done+i)%1000, done+i)
		}
		err := s.await(ctx, patience, func() error {
			return s.app.post(ctx, s.app.urls[0]+"/v2/batch", `{"ops":[`+strings.Join(ops, ",")+`]}`, nil)
		})
		if err != nil {
			return err
		}
	}
	if _, err := s.sh(ctx, prelude+`witanctl v3 compaction "$(witanctl v3 get /app/status -w json | jq .header.revision)"`); err != nil {
		return err
	}
	return s.await(ctx, patience, func() error { return s.holds(ctx, "min(witan_history_oldest_index) > 1000") })
}
