package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// quietTime is how long equal streams must stay silent. etcd serves watches of the past every 100 ms.
const quietTime = 250 * time.Millisecond

// watch sends the requests of a stream, and waits for the responses to those that create a watch or ask for progress.
// Later steps then cannot change these responses. If a side never sends them, the comparison shows what it lacks.
func (p *v3player) watch(ctx context.Context, s step) error {
	p.closeWatches(s.names)
	s.req.method = "POST"
	ctx, cancel := context.WithCancel(ctx)
	w := newWatcher(p.expand(s), cancel)
	p.watchers[s.names[0]] = w
	for i, side := range p.sides {
		own := *side // the player goes on learning IDs
		go own.watch(ctx, w.reqs[i], func(message string) { w.feeds[i].add(own.anonymize(s.req, message), false) })
	}
	creates := strings.Count(s.req.body, `"create_request"`)
	for range creates {
		p.report.watch()
	}
	end := time.Now().Add(waitTimeout)
	for _, f := range w.feeds {
		for !f.acknowledged(creates+strings.Count(s.req.body, `"progress_request"`)) && time.Now().Before(end) && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
	}
	return ctx.Err()
}

// acknowledged reports whether n requests for a watch or for progress have their responses, or the stream has failed.
func (f *feed) acknowledged(n int) bool {
	messages, _, _ := f.seen()
	for _, m := range messages {
		if strings.HasPrefix(m, `{"error"`) {
			return true
		}
		if strings.Contains(m, `"created":true`) || strings.Contains(m, `"watch_id":"-1"`) {
			n--
		}
	}
	return n <= 0
}

// events waits until each stream has brought the same on both sides, and nothing more for a while.
func (p *v3player) events(ctx context.Context, s step) error {
	began := time.Now()
	for _, w := range p.open(s.names) {
		for ctx.Err() == nil {
			time.Sleep(max(quietTime-time.Since(began), 10*time.Millisecond))
			lmessages, _, lchanged := w.feeds[left].seen()
			rmessages, _, rchanged := w.feeds[right].seen()
			l, r, silence := transcript(lmessages), transcript(rmessages), min(time.Since(lchanged), time.Since(rchanged))
			if l == r && silence >= quietTime {
				p.show(w.reqs[left], indent(l))
				break
			}
			if min(silence, time.Since(began)) > responseTimeout {
				x := &exchange{step: w.step, reqs: w.reqs, responses: [2]response{{body: []byte(l)}, {body: []byte(r)}}}
				if err := p.addFinding(finding{differences: []difference{{"watch", firstDifference(l, r)}}, exchange: x}); err != nil {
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

// transcript keeps of a stream's messages what all servers must agree on: the order of the responses to creates, and for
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
