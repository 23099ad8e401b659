package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

// sample is the result of one server in one round.
type sample struct {
	Workload string  `json:"workload"`
	Server   string  `json:"server"`
	Round    int     `json:"round"`
	Cost     float64 `json:"cost"` // lower is better; the measurement names the unit

	// Only a load has the rest.
	Busiest float64 `json:"busiest,omitempty"` // the part of Cost that the busiest member had
	Rate    float64 `json:"rate,omitempty"`    // per second
	P50     float64 `json:"p50_us,omitempty"`
	P90     float64 `json:"p90_us,omitempty"` // 0 if the round had too few events
	P99     float64 `json:"p99_us,omitempty"`
	Others  float64 `json:"others,omitempty"` // share of the machine that other processes took, 0 to 1
	Stolen  float64 `json:"stolen,omitempty"` // share of steal time, 0 to 1

	WithoutAuth float64 `json:"without_auth,omitempty"` // with --auth: the Cost of the same load while auth is disabled

	Replacement *replacement `json:"replacement,omitempty"` // with --replace

	delays *histogram // with --typical: from each put to its watcher

	diskUse // with --everyday and --typical
	task    // with --archive and --usage; rows of memory have Anon
}

// turn is what a measurement needs to know.
type turn struct {
	parameters
	round            int
	warmUp, duration time.Duration
	profile          string // start of the names of CPU profiles; "" = none
}

// session is one run of the program.
type session struct {
	options
	products  []product
	dir       string // of the servers' data
	started   time.Time
	progress  io.Writer
	jsonLines io.Writer // nil if not wanted
	host      host
	samples   []sample
}

func (s *session) runAll(ctx context.Context) (err error) {
	for _, p := range s.products {
		if err := procstat.EvictFromPageCache(p.binary); err != nil {
			return fmt.Errorf("evict %s from the page cache: %w", p.binary, err)
		}
	}
	if s.host, err = describeHost(ctx, s.products, s.dir); err != nil {
		return err
	}
	if err := s.emit("host", s.host); err != nil {
		return err
	}
	if s.everyday || s.typical {
		if err := interceptSyncs(); err != nil {
			return err
		}
	}
	for list := s.selected(); len(list) > 0; {
		n := 1
		for n < len(list) && list[0].series != "" && list[n].series == list[0].series {
			n++
		}
		if err := s.runSeries(ctx, list[:n]); err != nil {
			return err
		}
		list = list[n:]
	}
	return nil
}

// runSeries starts a new cluster of each product, runs the workloads on them, and removes them.
func (s *session) runSeries(ctx context.Context, series []workload) (err error) {
	var targets []*target
	defer func() {
		for _, t := range targets {
			err = errors.Join(err, t.remove())
			t.dismiss()
		}
	}()
	for _, w := range series {
		if err := allowConnections(w.connections + w.watchers); err != nil {
			return err
		}
	}
	for _, p := range s.productsFor(series[0]) {
		c, err := newCluster(p, series[0].members, s.groups, s.dir)
		if err != nil {
			return err
		}
		targets = append(targets, &target{cluster: c})
		if err := c.start(ctx); err != nil {
			return err
		}
	}
	for _, w := range series {
		if err := s.runWorkload(ctx, w, targets); err != nil {
			// A cancellation kills the servers, and a client may notice that first.
			return fmt.Errorf("%s: %w", w.name, cmp.Or(ctx.Err(), err))
		}
	}
	return nil
}

// runWorkload prepares the targets, then measures each once per round. The order rotates, because a
// measurement inherits the state of disk and caches from the one before.
//
// A single round cannot rotate, so each target is measured right after its own preparation. Otherwise
// the first target would rest while the others are filled, and return its memory to the system.
func (s *session) runWorkload(ctx context.Context, w workload, targets []*target) error {
	fmt.Fprintf(s.progress, "%6v  %s\n", time.Since(s.started).Round(time.Second), w.name)
	for _, t := range targets {
		if w := w.on(t.product.name); w.prepare != nil {
			if err := w.prepare(ctx, t, w.parameters); err != nil {
				return fmt.Errorf("%s: %w", t.product.name, err)
			}
		}
		if s.restart {
			if _, err := measureRestart(ctx, t, turn{}); err != nil {
				return err
			}
		}
		if err := t.settle(ctx); err != nil {
			return err
		}
		if w.once {
			if err := s.measure(ctx, w, t, 0); err != nil {
				return err
			}
		}
	}
	if w.once {
		return nil
	}
	for round := range s.rounds {
		for i := range targets {
			if err := s.measure(ctx, w, targets[(i+round)%len(targets)], round); err != nil {
				return err
			}
		}
	}
	return nil
}

// measure records the sample of one target in one round.
func (s *session) measure(ctx context.Context, w workload, t *target, round int) error {
	w = w.on(t.product.name)
	u := turn{parameters: w.parameters, round: round, warmUp: s.warmUp, duration: s.duration}
	if s.profiles != "" && t.product.name == witanName {
		u.profile = filepath.Join(s.profiles, fmt.Sprint(w.name, ".", round))
	}
	found, err := w.measure(ctx, t, u)
	if err != nil {
		return fmt.Errorf("%s: %w", t.product.name, err)
	}
	found.Workload, found.Server, found.Round = w.name, t.product.name, round
	s.samples = append(s.samples, found)
	return s.emit("sample", found)
}

// emit prints a JSON line, if --json is set.
func (s *session) emit(kind string, value any) error {
	if s.jsonLines == nil {
		return nil
	}
	return json.NewEncoder(s.jsonLines).Encode(map[string]any{kind: value})
}
