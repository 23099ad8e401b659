package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// samples holds all results of a run.
type samples struct {
	idle     []idleSample
	loads    []loadSample
	open     []openSample
	watches  []watchSample
	watchers []watcherSample
	scales   []scaleSample
	starts   []startSample
	full     []fullSample
}

// sampleID identifies the server and the round of a sample.
type sampleID struct {
	Server string `json:"server"`
	Round  int    `json:"round"`
}

func (t sampleID) server() string { return t.Server }

// session is one run of the program.
type session struct {
	options
	products []product
	dir      string // of the servers' data
	started  time.Time
	progress io.Writer
	samples  io.Writer // JSON lines; nil if not wanted
	host     host
	found    samples
}

// measurement is an entry of --workloads.
type measurement struct {
	name string
	run  func(*session, context.Context) error
}

// Names of the measurements that are not closed-loop workloads.
const (
	idleName    = "idle"
	openName    = "open-loop"
	watchOne    = "watch-one"
	watchMany   = "watch-many"
	streamName  = "stream"
	watchIdle   = "watch-idle"
	scaleName   = "scale"
	startEmpty  = "start-empty"
	startLoaded = "start-loaded"
)

// measurements returns all measurements in the order in which they run.
func measurements() []measurement {
	var list []measurement
	for _, w := range workloads() {
		list = append(list, measurement{w.name, func(s *session, ctx context.Context) error { return s.runLoad(ctx, w) }})
	}
	list = append(list,
		measurement{idleName, (*session).runIdle},
		measurement{openName, (*session).runOpen})
	for _, w := range fanOuts() {
		list = append(list, measurement{w.name, func(s *session, ctx context.Context) error { return s.runFanOut(ctx, w) }})
	}
	return append(list,
		measurement{watchIdle, (*session).runWatchIdle},
		measurement{scaleName, (*session).runScale},
		measurement{startEmpty, (*session).runStartEmpty},
		measurement{startLoaded, (*session).runStartLoaded})
}

func measurementNames() []string {
	var names []string
	for _, m := range measurements() {
		names = append(names, m.name)
	}
	return names
}

func (s *session) runAll(ctx context.Context) (err error) {
	if s.host, err = describeHost(ctx, s.products, s.dir); err != nil {
		return err
	}
	if err := s.emit("host", s.host); err != nil {
		return err
	}
	if err := allowConnections(slices.Max(slices.Concat(s.connections, s.watchers))); err != nil {
		return err
	}
	for _, m := range measurements() {
		if slices.Contains(s.workloads, m.name) {
			if err := m.run(s, ctx); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
		}
	}
	return nil
}

// logf prints a progress line.
func (s *session) logf(format string, args ...any) {
	fmt.Fprintf(s.progress, "%6v  %s\n", time.Since(s.started).Round(time.Second), fmt.Sprintf(format, args...))
}

// stores returns the products that store data: all but the floor.
func (s *session) stores() []product {
	return slices.DeleteFunc(slices.Clone(s.products), func(p product) bool { return p.name == floorName })
}

// canFill reports whether p takes part in measurements with this number of keys.
func (s *session) canFill(p product, keys int) bool {
	return p.name != etcdName || keys <= s.etcdKeys
}

// withTargets starts a new cluster of each product, calls measure, and removes the clusters.
func (s *session) withTargets(ctx context.Context, products []product, u setup, measure func([]*target) error) (err error) {
	var targets []*target
	defer func() {
		for _, t := range targets {
			err = errors.Join(err, t.remove())
		}
	}()
	for _, p := range products {
		c, err := startReady(ctx, p, u, s.dir)
		if err != nil {
			return err
		}
		targets = append(targets, &target{cluster: c})
	}
	return measure(targets)
}

// alternate measures each element of list once per round. The order rotates, because each measurement
// inherits the state of disk and caches from the one before.
func alternate[T interface{ String() string }](s *session, what string, rounds int, list []T, measure func(one T, round int) error) error {
	for round := range rounds {
		s.logf("%s, round %d of %d", what, round+1, rounds)
		for i := range list {
			one := list[(i+round)%len(list)]
			if err := measure(one, round); err != nil {
				return fmt.Errorf("%s: %w", one, err)
			}
		}
	}
	return nil
}

// record appends a sample to list, and prints it if --json is set.
func record[T any](s *session, list *[]T, kind string, sample T) error {
	*list = append(*list, sample)
	return s.emit(kind, sample)
}

func (s *session) emit(kind string, sample any) error {
	if s.samples == nil {
		return nil
	}
	return json.NewEncoder(s.samples).Encode(map[string]any{kind: sample})
}
