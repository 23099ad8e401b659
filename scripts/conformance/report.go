package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// finding is one exchange, or one watch, that showed differences no deviation
// explains.
type finding struct {
	source      script
	position    int // of the step, from 1
	differences []difference
	exchange    *exchange // nil for a watch
	watcher     *watcher  // nil for an exchange
	played      []step    // all steps since the servers were empty
	shrunk      []step    // a shorter sequence with the same difference, if one was found
}

// classNoAnswer is the class of a difference in which only one server has responded.
const classNoAnswer = "no-answer"

func (f finding) class() string { return f.differences[0].class }

// report collects the findings of one player, or of all. Only merge and discard are safe for concurrent use.
type report struct {
	mu         sync.Mutex
	requests   int
	watches    int
	findings   []finding
	discarded  []attempt // those whose script was played again
	deviations map[string]int
	started    time.Time
}

func newReport() *report {
	return &report{deviations: make(map[string]int), started: time.Now()}
}

func (r *report) request()         { r.requests++ }
func (r *report) watch()           { r.watches++ }
func (r *report) used(name string) { r.deviations[name]++ }
func (r *report) add(f finding)    { r.findings = append(r.findings, f) }

// merge adds the report of a script that has ended.
func (r *report) merge(own *report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests += own.requests
	r.watches += own.watches
	r.findings = append(r.findings, own.findings...)
	for name, n := range own.deviations {
		r.deviations[name] += n
	}
}

func (r *report) discard(t attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.discarded = append(r.discarded, t)
}

// How many findings of a class are printed in full, and how many with a line,
// without -v.
const (
	shown     = 2
	mentioned = 20
)

// print writes all findings by class and then the summary.
func (r *report) print(w io.Writer, list []deviation, verbose bool) {
	classes := r.byClass()
	for _, class := range slices.Sorted(maps.Keys(classes)) {
		found := classes[class]
		fmt.Fprintf(w, "== %s: %d\n", class, len(found))
		for i, f := range found {
			switch {
			case i < shown || verbose:
				f.print(w)
			case i < shown+mentioned:
				fmt.Fprintf(w, "also: %s: %s\n", label(f.source.name, f.position), f.differences[0].detail)
			}
		}
		fmt.Fprintln(w)
	}
	r.summary(w, classes, list)
}

func (r *report) byClass() map[string][]finding {
	classes := make(map[string][]finding)
	for _, f := range r.findings {
		classes[f.class()] = append(classes[f.class()], f)
	}
	return classes
}

func (r *report) summary(w io.Writer, classes map[string][]finding, list []deviation) {
	var unused []string
	for _, d := range list {
		n := r.deviations[d.name]
		if n == 0 {
			unused = append(unused, d.name)
			continue
		}
		fmt.Fprintf(w, "deviation %-16s %6d  %s (%s)\n", d.name, n, d.why, d.where)
	}
	if len(unused) > 0 {
		fmt.Fprintf(w, "deviations not seen in this run: %s\n", strings.Join(unused, ", "))
	}
	for _, t := range r.discarded {
		fmt.Fprintf(w, "played again after a pause of %v: %s\n", t.pause.took.Round(time.Millisecond), t.report.findings[0].headline())
	}
	var counts []string
	for _, class := range slices.Sorted(maps.Keys(classes)) {
		fmt.Fprintln(w, "difference:", classes[class][0].headline()) // for a reader who has only the end of the output
		counts = append(counts, fmt.Sprintf("%s %d", class, len(classes[class])))
	}
	if counts == nil {
		counts = []string{"none"}
	}
	took := time.Since(r.started)
	fmt.Fprintf(w, "conformance: %d requests, %d watches, differences: %s, %d deviations seen, %.1f s\n",
		r.requests, r.watches, strings.Join(counts, ", "), len(list)-len(unused), took.Seconds())
}

// headline gives the place and the first difference of f on one line.
func (f finding) headline() string {
	return fmt.Sprintf("%s: %s: %s", label(f.source.name, f.position), f.class(), f.differences[0].detail)
}

func (f finding) print(w io.Writer) {
	fmt.Fprintf(w, "-- %s\n", label(f.source.name, f.position))
	for _, d := range f.differences {
		fmt.Fprintf(w, "   %s: %s\n", d.class, d.detail)
	}
	sides := [2]string{"etcd", "witan"}
	for i, side := range sides {
		if f.exchange != nil {
			fmt.Fprintf(w, "%s <- %s\n%s", side, f.exchange.reqs[i], f.exchange.responses[i])
		} else {
			events, ended, _ := f.watcher.feeds[i].seen()
			fmt.Fprintf(w, "%s <- %s\n%s   ended: %t\n", side, f.watcher.reqs[i], indent(strings.Join(events, "")), ended)
		}
	}
	if f.shrunk != nil {
		fmt.Fprintf(w, "to repeat, as a script of %d steps out of %d:\n", len(f.shrunk), len(f.played))
		for _, s := range f.shrunk {
			fmt.Fprintln(w, s)
		}
	}
}

// String shows a request on one line.
func (r request) String() string {
	s := r.method + " " + clip(escape(r.target))
	if len(r.header) > 0 {
		s += " [" + strings.Join(r.header, "; ") + "]"
	}
	if r.body != "" {
		s += " body " + clip(escape(r.body))
	}
	return s
}

// String shows a response over several indented lines.
func (a response) String() string {
	if a.err != nil {
		return "   " + outcome(a) + "\n"
	}
	var head []string
	for _, name := range slices.Sorted(maps.Keys(a.header)) {
		if name != "Date" && !strings.HasPrefix(name, "Access-Control-") {
			head = append(head, name+": "+strings.Join(a.header[name], ", "))
		}
	}
	return fmt.Sprintf("   %d  %s\n%s", a.status, strings.Join(head, "; "), indent(clip(string(a.body))))
}

// label formats the position of a step.
func label(source string, position int) string { return fmt.Sprint(source, " step ", position) }

func indent(s string) string {
	if s == "" {
		return ""
	}
	return "   " + strings.ReplaceAll(strings.TrimSuffix(s, "\n"), "\n", "\n   ") + "\n"
}
