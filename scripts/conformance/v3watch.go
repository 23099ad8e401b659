package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// v3stream is a watch stream on both sides.
type v3stream struct {
	x      *exchange
	cancel context.CancelFunc

	mu       sync.Mutex
	messages [2][]string // anonymized
	last     time.Time   // of the latest message
}

// quietTime is how long equal streams must stay silent. etcd serves watches of the past every 100 ms.
const quietTime = 250 * time.Millisecond

// open sends the requests of a stream, and waits for the answers to those that create a watch or ask for progress.
// Later steps then cannot change these answers.
func (p *v3player) open(ctx context.Context, s step) {
	p.closeStreams(s.names)
	s.req.method = "POST"
	ctx, cancel := context.WithCancel(ctx)
	w := &v3stream{x: p.expand(s), cancel: cancel}
	p.streams[s.names[0]] = w
	for i, side := range p.sides {
		own := *side // the player goes on learning IDs
		go own.watch(ctx, w.x.reqs[i], func(message string) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.messages[i], w.last = append(w.messages[i], own.anonymize(s.req, message)), time.Now()
		})
	}
	creates := strings.Count(s.req.body, `"create_request"`)
	for range creates {
		p.report.watch()
	}
	w.await(ctx, func(messages []string) bool {
		answered := 0
		for _, m := range messages {
			if strings.HasPrefix(m, `{"error"`) {
				return true
			}
			if strings.Contains(m, `"created":true`) || strings.Contains(m, `"watch_id":"-1"`) {
				answered++
			}
		}
		return answered >= creates+strings.Count(s.req.body, `"progress_request"`)
	})
}

// await waits until both sides are done. If one never is, the comparison shows what it lacks.
func (w *v3stream) await(ctx context.Context, done func(messages []string) bool) {
	for end := time.Now().Add(waitTimeout); time.Now().Before(end) && ctx.Err() == nil; time.Sleep(time.Millisecond) {
		if messages, _ := w.seen(); done(messages[left]) && done(messages[right]) {
			return
		}
	}
}

func (w *v3stream) seen() (messages [2][]string, last time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.messages, w.last
}

func (p *v3player) closeStreams(names []string) {
	for _, name := range names {
		if w := p.streams[name]; w != nil {
			w.cancel()
			delete(p.streams, name)
		}
	}
}

// compareStreams waits until each stream has brought the same on both sides, and nothing more for a while.
func (p *v3player) compareStreams(ctx context.Context, names []string) error {
	began := time.Now()
	for _, name := range names {
		w := p.streams[name]
		for w != nil && ctx.Err() == nil {
			time.Sleep(max(quietTime-time.Since(began), 10*time.Millisecond))
			messages, last := w.seen()
			x := *w.x
			for i := range messages {
				x.answers[i].body = []byte(transcript(messages[i]))
			}
			l, r := string(x.answers[left].body), string(x.answers[right].body)
			if l == r && time.Since(last) >= quietTime {
				if p.trace != nil {
					fmt.Fprintf(p.trace, "%s %s\n%s", label(p.source, p.position), x.reqs[left], indent(l))
				}
				break
			}
			if time.Since(last) > answerTimeout && time.Since(began) > answerTimeout {
				if err := p.addFinding(finding{differences: []difference{{"watch", firstDifference(l, r)}}, exchange: &x}); err != nil {
					return err
				}
				break
			}
		}
	}
	return nil
}

// fragmentBytes is the limit of a fragment, 2 MiB, in base64.
const fragmentBytes = 2 << 20 * 4 / 3

// transcript keeps of a stream's messages what all servers must agree on: the order of the answers to creates, and for
// each watch the order of its messages and events. How revisions are packed into responses is free, unless one is cut.
func transcript(messages []string) string {
	var creates []string
	watches := make(map[string][]string)
	ended := make(map[string]int64) // the last revision of each watch's last complete response
	for _, message := range messages {
		whole, _ := parseTree(message)
		result, _ := whole.get("result")
		id := cmp.Or(result.text("watch_id"), "0")
		events, _ := result.get("events")
		if _, created := result.get("created"); created {
			creates = append(creates, message)
			if id == "-1" {
				continue
			}
		}
		if len(events.items) == 0 {
			watches[id] = append(watches[id], message)
			continue
		}
		header, _ := result.get("header")
		present, _ := strconv.ParseInt(header.text("revision"), 10, 64)
		envelope := envelopeOf(result)
		if len(message) > fragmentBytes && len(events.items) > 1 {
			envelope += ", larger than a fragment"
		}
		var revision int64
		for _, event := range events.items {
			kv, _ := event.get("kv")
			revision, _ = strconv.ParseInt(kv.text("mod_revision"), 10, 64)
			line := event.String() + " in " + envelope
			if revision <= ended[id] {
				line += ", but an earlier response had this revision"
			}
			if revision > present {
				line += ", but the header's revision is lower"
			}
			watches[id] = append(watches[id], line)
		}
		if _, more := result.get("fragment"); !more {
			ended[id] = revision
		}
	}
	for _, id := range slices.Sorted(maps.Keys(watches)) {
		creates = append(append(creates, "watch "+id), watches[id]...)
	}
	return strings.Join(creates, "\n")
}

// envelopeOf lists the fields of a response with events, and those of its header.
func envelopeOf(result tree) string {
	var names []string
	for _, f := range result.fields {
		for _, inner := range f.value.fields {
			names = append(names, f.name+"."+inner.name)
		}
		if f.name != "fragment" && f.value.fields == nil {
			names = append(names, f.name)
		}
	}
	return strings.Join(names, " ")
}
