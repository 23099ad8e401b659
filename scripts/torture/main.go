// Torture runs real clusters under load and faults and checks what their clients observed.
//
// It is a black-box test: it starts binaries, speaks HTTP, sends signals and imports nothing of the
// server, so the same scenarios can test witan and etcd 3.4. README.md describes the scenarios, and
// docs/reliability.md is the overview.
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

	"github.com/witan-kv/witan/scripts/torture/scenario"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run returns the exit status: 0 if the scenario passed, 1 if it found a violation or was
// inconclusive, and 2 for wrong usage or an error of the command itself.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) == 0 {
		usage(stderr)
		return 2
	}
	if args[0] == "list" {
		list(stdout)
		return 0
	}
	s := scenario.Find(args[0])
	if s == nil {
		usage(stderr)
		return 2
	}
	if err := scenario.Parse(s, args[1:], stderr); err != nil {
		return exitStatus(err, stderr)
	}
	passed, err := scenario.Run(ctx, s, stdout)
	if err == nil && !passed {
		return 1
	}
	return exitStatus(err, stderr)
}

func exitStatus(err error, stderr io.Writer) int {
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return 0
	}
	fmt.Fprintln(stderr, "torture:", err)
	return 2
}

// list prints a line for each scenario: its name, and the reason if this machine cannot run it. make long reads the lines.
func list(w io.Writer) {
	for _, s := range scenario.All() {
		line, _ := s.Describe()
		if err := scenario.CheckMachine(s); err != nil {
			line += " SKIPPED: " + err.Error()
		}
		fmt.Fprintln(w, line)
	}
}

func usage(w io.Writer) {
	fmt.Fprintln(w, "usage: torture SCENARIO [flags]   (torture SCENARIO -h lists the flags, and torture list only the names)")
	for _, s := range scenario.All() {
		name, summary := s.Describe()
		fmt.Fprintf(w, "  %-21s %s\n", name, summary)
	}
}
