package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// Exit statuses.
const (
	exitDone   = 0
	exitFailed = 1
	exitUsage  = 2
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run runs the program and returns its exit status. Before it returns, it stops all servers and
// deletes their data.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parseFlags(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitDone
	}
	if err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return exitUsage
	}
	ctx, cancel := context.WithTimeoutCause(ctx, o.timeout, fmt.Errorf("not done within --timeout %v", o.timeout))
	defer cancel()
	if err := measure(ctx, o, stdout, stderr); err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return exitFailed
	}
	return exitDone
}

// measure runs everything o asks for and reports it.
func measure(ctx context.Context, o options, stdout, stderr io.Writer) error {
	products, err := productsOf(o)
	if err != nil {
		return err
	}
	if o.write {
		if _, _, err := splitPage(reportFile, o.section()); err != nil {
			return fmt.Errorf("--write: %w", err)
		}
	}
	dir, err := os.MkdirTemp(o.dir, "witan-bench-")
	if err != nil {
		return err
	}
	s := &session{options: o, products: products, dir: dir, started: time.Now(), progress: stderr}
	if o.json {
		s.jsonLines = stdout
	}
	err = s.runAll(ctx)
	if cause := context.Cause(ctx); cause != nil {
		err = cause // the cancellation caused any other error
	}
	// What was measured before an error is still shown.
	r := report{options: o, host: s.host, samples: s.samples}
	if !o.json && len(s.samples) > 0 {
		err = errors.Join(err, r.text(stdout))
	}
	if err := errors.Join(err, os.RemoveAll(dir)); err != nil || !o.write {
		return err
	}
	return r.writePages()
}
