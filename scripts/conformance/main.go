package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// options are the flags.
type options struct {
	api      string
	seeds    int
	seed     uint64
	requests int
	groups   int
	etcd     string
	witan    string
	against  string
	scripts  string
	jobs     int
	verbose  bool
	trace    bool
}

// Exit statuses.
const (
	exitSame      = 0
	exitDifferent = 1
	exitFailed    = 2
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parseFlags(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitSame
	}
	if err != nil {
		return exitFailed
	}
	found, err := compareAll(ctx, o, stdout)
	switch {
	case err != nil:
		fmt.Fprintln(stderr, "conformance:", err)
		return exitFailed
	case found:
		return exitDifferent
	}
	return exitSame
}

var errUsage = errors.New("usage")

func parseFlags(args []string, stderr io.Writer) (options, error) {
	var o options
	fs := flag.NewFlagSet("conformance", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.StringVar(&o.api, "api", "v2", "the API to compare: v2, or v3 over gRPC and over JSON")
	fs.IntVar(&o.seeds, "seeds", 10, "random sequences to run, with seeds 1 to `n`; 0 runs the scripts alone")
	fs.Uint64Var(&o.seed, "seed", 0, "run this one random sequence and no scripts")
	fs.IntVar(&o.requests, "requests", 2000, "requests in each random sequence")
	fs.IntVar(&o.groups, "groups", 1, "key groups of the witan server")
	fs.StringVar(&o.etcd, "etcd", "", "the etcd `binary` (default: 3.4 as etcd in PATH for v2, bin/test/etcd-3.7 for v3)")
	fs.StringVar(&o.witan, "witan", "bin/witan", "the witan `binary`")
	fs.StringVar(&o.against, "against", "witan", "what to compare etcd with: witan, or etcd itself as a self-check")
	fs.StringVar(&o.scripts, "scripts", "", "run the scripts of this `directory` instead of the built-in ones, and no seeds unless given")
	fs.IntVar(&o.jobs, "j", 2, "pairs of servers to work on at the same time")
	fs.BoolVar(&o.verbose, "v", false, "print every difference in full")
	fs.BoolVar(&o.trace, "trace", false, "print every request with etcd's answer, one pair at a time")
	if err := fs.Parse(args); err != nil {
		return o, err
	}
	if o.trace {
		o.jobs = 1
	}
	given := make(map[string]bool)
	fs.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if given["scripts"] && !given["seeds"] {
		o.seeds = 0
	}
	if _, known := apis[o.api]; !known || fs.NArg() > 0 || o.groups < 1 || o.jobs < 1 || o.against != "witan" && o.against != "etcd" {
		fs.Usage()
		return o, errUsage
	}
	return o, nil
}

// compareAll runs all scripts and seeds and prints the report. found says
// whether there were differences.
func compareAll(ctx context.Context, o options, stdout io.Writer) (found bool, err error) {
	a, rep, trace := apis[o.api], newReport(), io.Discard
	a.etcd.config.Binary = cmp.Or(o.etcd, a.etcd.config.Binary)
	a.witan.config.Binary, a.witan.config.Groups = o.witan, o.groups
	if o.against == "etcd" {
		a.witan, a.deviations = a.etcd, nil
	}
	if o.trace {
		trace = stdout
	}
	work, err := a.scriptsToRun(o)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	jobs := make(chan struct{}, o.jobs)
	for _, s := range work {
		if jobs <- struct{}{}; ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			defer func() { <-jobs }()
			own, err := conclusive(func() (attempt, error) { return a.play(ctx, s, trace) }, rep.discard)
			if err != nil {
				cancel(fmt.Errorf("%s: %w", s.name, err))
				return
			}
			rep.merge(own)
		})
	}
	wg.Wait()
	a.shrinkAll(ctx, rep.findings)
	if err := context.Cause(ctx); err != nil {
		return false, err
	}
	rep.print(stdout, a.deviations, o.verbose)
	return len(rep.findings) > 0, nil
}

// scriptsToRun returns the files and then the generated scripts, each once for each of its encodings.
func (a api) scriptsToRun(o options) (work []script, err error) {
	var scripts []script
	if o.seed != 0 {
		scripts, o.seeds = a.generate(o.seed, o), 0
	} else if scripts, err = loadScripts(o.scripts, a.builtin); err != nil {
		return nil, err
	}
	for seed := range o.seeds {
		scripts = append(scripts, a.generate(uint64(seed)+1, o)...)
	}
	for _, s := range scripts {
		for _, e := range a.encodings {
			if cmp.Or(s.groups, o.groups) != o.groups || cmp.Or(s.encoding, e) != e {
				continue
			}
			played := s
			if e != "" {
				played.name, played.encoding = s.name+" over "+string(e), e
			}
			work = append(work, played)
		}
	}
	return work, nil
}
