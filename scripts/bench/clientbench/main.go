// Command clientbench measures the libraries for Python, JavaScript and Java on one member, and prints the tables of
// docs/internals/benchmarks.md, "Client libraries". It runs in the root of the repository.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// patience limits one command of a driver.
const patience = 10 * time.Minute

var (
	binary  = flag.String("binary", "bin/witan", "the server")
	against = flag.String("against", "", "a commit whose libraries are measured too, in turns with these")
	warmUp  = flag.Int("warm-up", 40_000, "how many calls come before any measurement, so that Java has compiled its code")
	rounds  = flag.Int("rounds", 7, "how often the speed of calls is measured")
	calls   = flag.Int("calls", 100_000, "after how many calls the memory is measured")
	changes = flag.Int("changes", 300, "how many changes each follower receives")
)

func main() {
	flag.Parse()
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "clientbench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "clientbench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cluster, err := procs.New(procs.Config{Kind: procs.Witan, Binary: *binary, Members: 1, Groups: 1, Dir: dir})
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := errors.Join(cluster.Start(), cluster.Ready(ctx)); err != nil {
		return err
	}
	url := cluster.Members[0].Client
	all, err := startSubjects(dir, url)
	for _, s := range all {
		defer s.driver.Kill()
	}
	if err != nil {
		return err
	}
	if err := measureSpeed(all, url); err != nil {
		return err
	}
	if err := measureMemory(all); err != nil {
		return err
	}
	return measureFollowers(ctx, all, url)
}

// quantile sorts the samples.
func quantile(samples []float64, q float64) float64 {
	slices.Sort(samples)
	return samples[int(q*float64(len(samples)-1))]
}
