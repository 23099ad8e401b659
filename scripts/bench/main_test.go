package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// testEtcd37 is the etcd 3.7 that make builds for the checks.
const testEtcd37 = "../../bin/test/etcd-3.7"

// TestMain lets the test binary stand in for a server that accepts every request.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "--version") {
		fmt.Println("witan Version: mock")
		return
	}
	if i := slices.Index(os.Args, "--listen-client-urls"); i >= 0 {
		panic(http.ListenAndServe(procs.Address(os.Args[i+1]), http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	}
	os.Exit(m.Run())
}

func needProc(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("SKIPPED: figures come from /proc, which this system does not have")
	}
}

// runHere runs the program with its data in a directory of its own, which must be empty afterwards.
func runHere(t *testing.T, args string) (stdout string) {
	t.Helper()
	needProc(t)
	dir := t.TempDir()
	var out, progress bytes.Buffer
	if code := run(t.Context(), append(strings.Fields(args), "--dir", dir), &out, &progress); code != exitDone {
		t.Fatalf("exit status %d:\n%s", code, &progress)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	return out.String()
}

func TestServersTakeTurns(t *testing.T) {
	out := runHere(t, "--servers other,witan --binary "+os.Args[0]+" --against "+os.Args[0]+
		" --workloads put --keys 10 --connections 2 --rounds 2 --duration 10ms --warm-up 0s --json")
	var order []string
	for line := range strings.Lines(out) {
		var found struct{ Sample *sample }
		if err := json.Unmarshal([]byte(line), &found); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		if s := found.Sample; s != nil {
			order = append(order, s.Server)
			if s.Cost <= 0 || s.Rate <= 0 || s.P50 <= 0 || s.P99 < s.P50 {
				t.Errorf("a sample that cannot be: %s", line)
			}
		}
	}
	if want := []string{otherName, witanName, witanName, otherName}; !slices.Equal(order, want) {
		t.Errorf("measured %v, want %v", order, want)
	}
}

// A server returns memory when it is idle, so none may rest between its preparation and its only measurement.
func TestSingleRoundFollowsItsPreparation(t *testing.T) {
	needProc(t)
	s := &session{
		products: []product{{name: otherName, binary: os.Args[0]}, {name: witanName, binary: os.Args[0]}},
		dir:      t.TempDir(), progress: t.Output(),
	}
	var steps []string
	err := s.runSeries(t.Context(), []workload{{
		parameters: parameters{members: 1}, once: true,
		prepare: func(_ context.Context, c *target, _ parameters) error {
			steps = append(steps, "prepare "+c.product.name)
			return nil
		},
		measure: func(_ context.Context, c *target, _ turn) (sample, error) {
			steps = append(steps, "measure "+c.product.name)
			return sample{}, nil
		},
	}})
	if want := []string{"prepare other", "measure other", "prepare witan", "measure witan"}; err != nil || !slices.Equal(steps, want) {
		t.Errorf("got %q, %v; want %q", steps, err, want)
	}
}

func TestEveryWorkloadRunsOnEtcd(t *testing.T) {
	launch.SkipIfShort(t)
	binaries.Program(t, "etcd")
	out := runHere(t, "--servers etcd --keys 50 --jobs 50 --watchers 20 --updates 50ms --volume 100000 --rounds 1 --duration 30ms --warm-up 0s")
	_, table, _ := strings.Cut(out, "\nmeasurement")
	if rows := strings.Count(table, "\n") - 1; rows != len(workloads()) {
		t.Errorf("%d rows for %d workloads:\n%s", rows, len(workloads()), out)
	}
}

func TestEveryV3WorkloadRunsOnEtcd(t *testing.T) {
	launch.SkipIfShort(t)
	etcd := binaries.Program(t, testEtcd37)
	out := runHere(t, "--v3 --servers etcd --etcd "+etcd+" --keys 150 --jobs 50 --watchers 20 --updates 50ms --rounds 1 --duration 30ms --warm-up 0s")
	_, table, _ := strings.Cut(out, "\nmeasurement")
	if rows := strings.Count(table, "\n") - 1; rows != len(v3Workloads()) {
		t.Errorf("%d rows for %d workloads:\n%s", rows, len(v3Workloads()), out)
	}
}

func TestAuthWorkloadsRunOnEtcd(t *testing.T) {
	launch.SkipIfShort(t)
	etcd := binaries.Program(t, testEtcd37)
	out := runHere(t, "--auth --servers etcd --etcd "+etcd+" --keys 10 --callers 1 --rounds 1 --duration 10ms --warm-up 0s")
	_, table, _ := strings.Cut(out, "\nmeasurement")
	if rows, costs := strings.Count(table, "\n")-1, strings.Count(table, " µs"); rows != 3 || costs != 5 {
		t.Errorf("want two rows with both costs, and the login with one:\n%s", out)
	}
}

// TestStopsWhenTold cancels a long measurement and checks that the server exits.
func TestStopsWhenTold(t *testing.T) {
	needProc(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o, err := parseFlags([]string{"--duration", "10m"}, new(bytes.Buffer))
	if err != nil {
		t.Fatal(err)
	}
	s := &session{options: o, products: []product{{name: witanName, binary: os.Args[0]}}, dir: t.TempDir(), progress: t.Output()}
	var pid int
	err = s.runSeries(ctx, []workload{{
		parameters: parameters{members: 1, connections: 2},
		measure: func(ctx context.Context, c *target, u turn) (sample, error) {
			pid = c.Members[0].Pid()
			go cancel()
			return load(get(keyPath))(ctx, c, u)
		},
	}})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want that it was cancelled", err)
	}
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("the server has not ended: %v", err)
	}
}
