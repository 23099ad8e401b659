// Command crowdbench checks that servers with little memory stay below their limit when a crowd of clients acts at once.
//
// For each load it starts new servers, and prints a row of a Markdown table. The distinct errors follow the table.
// It fails if a server dies, or if its peak resident memory reaches the limit.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"github.com/dustin/go-humanize"
)

var (
	binary      = flag.String("binary", "bin/witan", "the witan `binary`")
	memoryLimit = flag.String("memory-limit", "256MiB", "the memory limit of each server")
	scale       = flag.Int("scale", 10, "multiply the numbers of clients and requests by this `factor`")
	loadNames   = flag.String("loads", strings.Join(namesOf(loads), ","), "the rows to measure")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "crowdbench:", err)
		os.Exit(1)
	}
}

func run() error {
	if *scale < 1 {
		return errors.New("-scale must be at least 1")
	}
	limit, err := humanize.ParseBytes(*memoryLimit)
	if err != nil {
		return fmt.Errorf("-memory-limit: %w", err)
	}
	chosen, err := choose(*loadNames)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt) // so that the servers' data is removed
	defer stop()

	fmt.Println("| load | clients or requests | served | refused | failed | peak memory |\n|---|---:|---:|---:|---:|---:|")
	var examples strings.Builder
	var faults []error
	for _, l := range chosen {
		r, err := measure(ctx, l)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", l.name, err))
			continue
		}
		printRow(l, r)
		for _, example := range r.examples() {
			fmt.Fprintf(&examples, "\n- %s: %s", l.name, example)
		}
		if uint64(r.peak) >= limit {
			faults = append(faults, fmt.Errorf("%s: the peak memory of %s has reached the limit of %s", l.name, r.largest, *memoryLimit))
		}
	}
	fmt.Println(examples.String())
	return errors.Join(faults...)
}

func printRow(l load, r result) {
	label := l.label
	if r.note != "" {
		label += " (" + r.note + ")"
	}
	fmt.Printf("| %s | %s | %s | %s | %s | %d MiB |\n", label, humanize.Comma(r.served+r.refused+r.failed),
		humanize.Comma(r.served), humanize.Comma(r.refused), humanize.Comma(r.failed), r.peak>>20)
}
