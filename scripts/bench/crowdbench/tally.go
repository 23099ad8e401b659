package main

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"

	"github.com/dustin/go-humanize"
)

// refusedError is a response in which the server says that it is overloaded.
type refusedError struct{ error }

func isRefusal(err error) bool {
	_, refused := errors.AsType[refusedError](err)
	return refused
}

// tally counts the outcomes of a crowd. Read it only after the crowd has ended.
type tally struct {
	note string // what else the load has measured

	mu                      sync.Mutex
	served, refused, failed int64
	errs                    map[string]int64 // by text
}

func newTally() *tally { return &tally{errs: map[string]int64{}} }

// atOnce runs n clients at the same moment, and counts their outcomes.
func (t *tally) atOnce(n int, client func(i int) error) { t.prepare(n, client)() }

// prepare is like atOnce, but the clients wait for the call of release, which returns when they have ended.
func (t *tally) prepare(n int, client func(i int) error) (release func()) {
	released := make(chan struct{})
	var clients sync.WaitGroup
	for i := range n {
		clients.Go(func() {
			<-released
			t.count(client(i))
		})
	}
	return func() {
		close(released)
		clients.Wait()
	}
}

func (t *tally) count(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case err == nil:
		t.served++
	case isRefusal(err):
		t.refused++
		t.errs["refused: `"+err.Error()+"`"]++
	default:
		t.failed++
		t.errs["failed: `"+err.Error()+"`"]++
	}
}

// varying matches what differs between errors of one kind: ports, and numbers in JSON.
var varying = regexp.MustCompile(`:\d+`)

// examples returns a line for each kind of error.
func (t *tally) examples() []string {
	counts, example := map[string]int64{}, map[string]string{}
	for text, n := range t.errs {
		kind := varying.ReplaceAllString(text, "")
		counts[kind] += n
		example[kind] = text
	}
	var lines []string
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		lines = append(lines, fmt.Sprint(humanize.Comma(counts[kind]), " ", example[kind]))
	}
	return lines
}
