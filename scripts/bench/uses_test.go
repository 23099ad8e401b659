package main

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestOverlappingHoldersAreNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &criticalSection{hold: checkedHold}
		if err := errors.Join(s.pass(), s.pass()); err != nil {
			t.Errorf("one after the other: %v", err)
		}
		var holders sync.WaitGroup
		for range 2 {
			holders.Go(func() {
				if err := s.pass(); !errors.Is(err, errOverlap) {
					t.Errorf("together: got %v", err)
				}
			})
		}
		holders.Wait()
	})
}

func TestAnswersOutOfTurnAreNoticed(t *testing.T) {
	// This queue gives a job to every worker.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id":"1"}`) }))
	defer server.Close()
	all, err := dialAll(t.Context(), []string{server.Listener.Addr().String()}, 4)
	if err != nil {
		t.Fatal(err)
	}
	w := &crowd{all: all, answers: make(chan answer, len(all))}
	defer (&target{crowd: w}).dismiss()
	if err := joinQueue(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	if _, err := w.run(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "all workers are answered", func() bool { return len(w.answers) == 3 })
	if err := w.unanswered(); err == nil || err.Error() != "3 waiters answered out of turn" {
		t.Errorf("got %v", err)
	}
}

func TestUsesTablesMarkMissedTargets(t *testing.T) {
	o, err := parseFlags([]string{"--uses"}, new(bytes.Buffer))
	if err != nil {
		t.Fatal(err)
	}
	r := report{options: o, samples: []sample{{Workload: "lock-memory", Server: witanName, Cost: 2048}}}
	for _, row := range []struct {
		name, baseline string
		cost           float64
	}{{"lock", baselineName, 140}, {"job", baselineName, 160}, {"claim-delayed", baselineName, 200}, {"contended", etcdName, 125}} {
		r.samples = append(r.samples, sample{Workload: row.name, Server: row.baseline, Cost: 100, Rate: 1000, P50: 10},
			sample{Workload: row.name, Server: witanName, Cost: row.cost, Rate: 800, P50: 20})
	}
	var got strings.Builder
	for _, table := range r.tables() {
		table.markdown(&got)
	}
	const want = `| measurement | baseline | baseline's cost | cost | cost ratio | per second | throughput ratio | p50 | p50 ratio |
|---|---:|---:|---:|---:|---:|---:|---:|---:|
| take and release a free lock, 64 connections | 2 PUTs | 100 µs | 140 µs | 1.40 | 800 | 0.80 | 20 µs | 2.00 |
| add, claim and finish a job, 64 connections | 3 PUTs | 100 µs | 160 µs | **1.60** | 800 | 0.80 | 20 µs | 2.00 |
| claim, 1,000,000 jobs delayed | 1,000 jobs | 100 µs | 200 µs | 2.00 | 800 | 0.80 | 20 µs | 2.00 |
| lock and release one name, 100 contenders | etcd's Lock | 100 µs | 125 µs | **1.25** | 800 | **0.80** | 20 µs | 2.00 |
| measurement | measured |
|---|---:|
| memory for each of 10,000 waiters on a lock | 2.0 KiB |
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("tables (-want +got):\n%s", diff)
	}
}
