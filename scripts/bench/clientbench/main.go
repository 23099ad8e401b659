// Command clientbench measures the libraries for Python, JavaScript and Java on one member, and prints the tables of
// docs/internals/benchmarks.md, "Client libraries". With -failover, it instead measures how long all of witan's clients
// need after their member is killed. It runs in the root of the repository.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/bench/clientbench/failover"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// patience limits one command of a driver.
const patience = 10 * time.Minute

var (
	bin     = flag.String("bin", "bin", "the directory with witan and witanctl")
	binary  = flag.String("binary", "", "another server for the members than witan in -bin")
	against = flag.String("against", "", "a commit whose libraries are measured too, in turns with these")
	warmUp  = flag.Int("warm-up", 40_000, "how many calls come before any measurement, so that Java has compiled its code")
	rounds  = flag.Int("rounds", 7, "how often the speed of calls is measured")
	calls   = flag.Int("calls", 100_000, "after how many calls the memory is measured")
	changes = flag.Int("changes", 300, "how many changes each follower receives")

	measureFailover = flag.Bool("failover", false, "measure only how long each client needs after its member, the leader, is killed")
	kills           = flag.Int("kills", 9, "how often -failover kills the leader for each client")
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
	witan := filepath.Join(*bin, "witan")
	member := cmp.Or(*binary, witan)
	if *measureFailover {
		c := failover.Config{Member: member, Gateway: witan, Witanctl: filepath.Join(*bin, "witanctl"), Dir: dir, Rounds: *kills}
		return failover.Run(ctx, c, os.Stdout)
	}
	cluster, err := procs.New(procs.Config{Kind: procs.Witan, Binary: member, Members: 1, Groups: 1, Dir: dir})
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
