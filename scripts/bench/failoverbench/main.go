// Command failoverbench measures how long clients stall when a member of a cluster of three fails, in witan and in etcd.
//
// The servers alternate for several rounds, so that noise affects all of them, and the result is a Markdown table.
// The command fails if an acknowledged write is lost, or if a cluster does not recover. A slow recovery is only
// reported, because times depend on the machine.
//
// scenarios.go lists the rows, trial.go runs one of them once, and probe.go defines a stall.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

var (
	witanBinary = flag.String("binary", "bin/witan", "the witan `binary`")
	otherBinary = flag.String("against", "", "another witan `binary`, which gets a column of its own")
	etcdBinary  = flag.String("etcd", "bin/etcd-3.7", "the `binary` of etcd 3.7")
	skipEtcd    = flag.Bool("no-etcd", false, "do not measure etcd")
	rounds      = flag.Int("rounds", 9, "the number of rounds")
	rowPattern  = flag.String("rows", "", "run only the scenarios whose names match this `regexp`: "+scenarioNames())
	seed        = flag.Uint64("seed", 1, "the seed that chooses the time of each fault and the clients' member")
	keepLogs    = flag.Bool("keep", false, "keep the members' logs of all rounds, and not only of those that fail")
)

// product is one of the servers under comparison.
type product struct {
	name   string
	kind   procs.Kind
	binary string
}

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "failoverbench:", err)
		os.Exit(1)
	}
}

func run() error {
	if flag.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q; select scenarios with -rows", flag.Arg(0))
	}
	if *rounds < 1 {
		return errors.New("-rounds must be at least 1")
	}
	chosen, err := choose(*rowPattern)
	if err != nil {
		return err
	}
	products, err := findProducts()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // so that the data is removed
	defer stop()

	r := newReport(chosen, products)
	err = measure(ctx, r)
	fmt.Print(r.markdown())
	return err
}

// findProducts returns the servers in the order of their columns.
func findProducts() ([]product, error) {
	products := []product{{"witan", procs.Witan, *witanBinary}}
	if *otherBinary != "" {
		products = append(products, product{"other witan", procs.Witan, *otherBinary})
	}
	if !*skipEtcd {
		products = append(products, product{"etcd", procs.Etcd37, *etcdBinary})
	}
	for _, p := range products {
		if _, err := exec.LookPath(p.binary); err != nil {
			return nil, fmt.Errorf("%s: %w (make build bin/etcd-3.7 builds the default binaries)", p.name, err)
		}
	}
	return products, nil
}

// measure fills the report. It continues after a failed trial, so that one failure does not waste a whole run.
func measure(ctx context.Context, r *report) error {
	var failures []error
	products := slices.Clone(r.products)
	for round := 1; round <= *rounds; round++ {
		for _, s := range r.scenarios {
			for _, p := range products {
				name := fmt.Sprintf("round %d, %s, %s", round, s.name, p.name)
				// All servers get the same random choices in a round.
				random := rand.New(rand.NewPCG(*seed, uint64(round)))
				found, err := runTrial(ctx, s, p, random)
				if ctx.Err() != nil {
					return errors.Join(append(failures, context.Cause(ctx))...)
				}
				if err != nil {
					fmt.Fprintf(os.Stderr, "%s: FAILED: %v\n", name, err)
					failures = append(failures, fmt.Errorf("%s: %w", name, err))
					continue
				}
				fmt.Fprintf(os.Stderr, "%s: %v\n", name, found)
				r.add(s, p, found)
			}
		}
		slices.Reverse(products) // so that none is always the first
	}
	return errors.Join(failures...)
}
