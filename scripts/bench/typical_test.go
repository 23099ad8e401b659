package main

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestTypicalPutsAreRandomAndTimedAtTheWatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nothing := func(context.Context, *caller) error { return nil }
		load := typicalLoad{callers: plainCallers, read: nothing, renew: nothing}
		for range 100 {
			load.watched = append(load.watched, newWatchedKey())
		}
		var mu sync.Mutex
		var gaps []time.Duration
		last := time.Now()
		load.put = func(_ context.Context, _ *caller, key int) error {
			mu.Lock()
			defer mu.Unlock()
			gaps = append(gaps, time.Since(last))
			last = time.Now()
			load.watched[key].responses <- watchResponse{arrived: last.Add(3 * time.Millisecond)}
			return nil
		}
		u := turn{parameters: parameters{connections: 3}, duration: typicalRound}
		delays, err := load.run(t.Context(), u, time.Now().Add(typicalRound))
		if err != nil {
			t.Fatal(err)
		}
		if n := delays.TotalCount() * int64(sampleReport(t, "--typical").options.rounds); n < eventsForP99 {
			t.Errorf("a default run has only %d puts", n)
		}
		if got := delays.quantile(0.5).Round(100 * time.Microsecond); got != 3*time.Millisecond {
			t.Errorf("the median delay is %v", got)
		}
		slices.Sort(gaps)
		if short, long := gaps[len(gaps)/10], gaps[len(gaps)*9/10]; long <= 10*short {
			t.Errorf("most gaps are between %v and %v, which is too regular", short, long)
		}
	})
}

func TestAgeingSendsTheWritesOfItsTime(t *testing.T) {
	var puts, renewals int
	key := newWatchedKey()
	load := typicalLoad{callers: plainCallers, watched: []*watchedKey{key}}
	load.renew = func(context.Context, *caller) error {
		renewals++
		return nil
	}
	load.put = func(ctx context.Context, _ *caller, _ int) error {
		puts++
		key.report(ctx, nil)
		return nil
	}
	err := load.age(t.Context(), turn{parameters: parameters{connections: 30, updates: time.Minute}})
	if err != nil || puts != 600 || renewals != 540 {
		t.Errorf("%d puts and %d renewals: %v", puts, renewals, err)
	}
}

func TestPercentilesNeedEnoughEvents(t *testing.T) {
	for putsPerRound, want := range map[int]string{
		99:  "p90 | – |\n| from a put to its watcher, p99 | 297 of the 1,000 puts needed |",
		333: "p90 | 10 µs |\n| from a put to its watcher, p99 | 999 of the 1,000 puts needed |",
		334: "p90 | 10 µs |\n| from a put to its watcher, p99 | 20 µs |",
	} {
		r := sampleReport(t, "--typical", "--servers", "witan")
		r.samples = nil
		// The slow puts are all in one round, so the median of the rounds would hide them.
		for _, slow := range []int{0, 20, 0} {
			delays := newHistogram()
			for range slow {
				delays.add(20 * time.Microsecond)
			}
			for range putsPerRound - slow {
				delays.add(10 * time.Microsecond)
			}
			p90 := newLoadSample(delays, time.Second, cpuTimes{}, cpuTimes{}).P90
			r.samples = append(r.samples, sample{Workload: typicalName, Server: witanName, P90: p90, delays: delays})
		}
		var text strings.Builder
		r.typicalTable().markdown(&text)
		if !strings.Contains(text.String(), want) {
			t.Errorf("with %d puts in a round:\n%s", putsPerRound, &text)
		}
	}
}

func TestHeadlineShowsBothAPIs(t *testing.T) {
	if _, _, err := splitPage("../../"+reportFile, typicalPlain); err != nil {
		t.Error(err)
	}
	t.Chdir(t.TempDir())
	empty := func(section string) string {
		begin, end := sectionMarks(section)
		return begin + end
	}
	writePage(t, reportFile, empty(typicalName)+empty(typicalPlain)+empty(machineSection))
	writePage(t, readmeFile, empty(typicalHeadline))
	for flags, cost := range map[string]float64{"--typical": 0.01, "--typical-v2 --no-tls": 0.03} {
		r := sampleReport(t, strings.Fields(flags)...)
		r.samples = []sample{{Workload: typicalName, Server: etcdName, Cost: 0.02}, {Workload: typicalName, Server: witanName, Cost: cost}}
		if err := r.writePages(); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(readmeFile)
	if !strings.Contains(string(got), "share of a core | 3.0 % | **2.0 %** | 1.0 % | 2.0 % |\n") {
		t.Errorf("%s%v", got, err)
	}
	if rows := rowsOf(string(got), typicalHeadline); len(rows) != len(headlineRows) {
		t.Errorf("the headline has the rows %q, want %q", rows, headlineRows)
	}
}
