package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	// racers is the number of goroutines that play a race at the same time.
	racers = 4
	// eventTimeout bounds the wait for a write to become visible on another member.
	eventTimeout = 5 * time.Second
)

var errNoAnswer = errors.New("a request failed although no fault was injected")

// race is one litmus test. Each racer calls play repeatedly.
type race struct {
	name string
	play func(ctx context.Context, d *Driver, r *racer, round int) error
}

// racer has clients on three members, and keys that no other racer uses.
type racer struct {
	id      int
	clients []*Client
	writes  []*history.Op // acknowledged writes of wakeUp, in index order
}

// RunLitmus plays three short races between clients of different members, one after another. Each
// ends after the given number of rounds or when its third of duration is over. No fault may be
// active.
func (d *Driver) RunLitmus(ctx context.Context, rounds int, duration time.Duration) error {
	races := []race{{"wake-up", wakeUp}, {"message", message}, {"own-write", ownWrite}}
	begin := d.Now()
	for i, r := range races {
		end := begin + duration*time.Duration(i+1)/time.Duration(len(races))
		if err := d.runRace(ctx, r, i, rounds, end); err != nil {
			return err
		}
	}
	return nil
}

func (d *Driver) runRace(ctx context.Context, r race, number, maxRounds int, end time.Duration) error {
	var done sync.WaitGroup
	var rounds atomic.Int64
	errs := make([]error, racers)
	for i := range racers {
		p := &racer{id: i}
		for m := range 3 {
			c := d.NewClient(100*(number+1)+10*i+m, m+i, true)
			c.Timeout = harness.HealTimeout // without faults every request is answered in the end
			p.clients = append(p.clients, c)
		}
		done.Go(func() {
			for errs[i] == nil && ctx.Err() == nil && d.Now() < end {
				n := rounds.Add(1)
				if n > int64(maxRounds) {
					break
				}
				errs[i] = r.play(ctx, d, p, int(n))
			}
			for _, c := range p.clients {
				c.Close()
			}
		})
	}
	done.Wait()
	played := min(int(rounds.Load()), maxRounds)
	d.Report.Count(r.name+" rounds", played)
	d.Logf("%s: %d rounds", r.name, played)
	if played < maxRounds/100 {
		d.Report.MarkInconclusive("%s: only %d rounds", r.name, played)
	}
	return errors.Join(errs...)
}

// wakeUp reads X-Etcd-Index n from one member and watches from n+1 on another, while a third member
// takes a write. The watch must deliver the first write after n, in any interleaving.
func wakeUp(ctx context.Context, d *Driver, r *racer, round int) error {
	reader, watcher, writer := r.clients[0], r.clients[1], r.clients[2]
	key := fmt.Sprintf("/wake%d/key", r.id)
	written := make(chan error, 1)
	delay := time.Duration(reader.rng.IntN(1500)) * time.Microsecond
	go func() {
		_ = harness.Sleep(ctx, delay)
		written <- r.write(ctx, writer, key)
	}()
	read := reader.Do(ctx, &history.Op{Kind: history.Get, Key: key})
	if err := requireOK(read); err != nil {
		return errors.Join(err, <-written)
	}
	var got history.Event
	var watched error
	var done sync.WaitGroup
	done.Go(func() { got, watched = nextEvent(ctx, watcher, key, read.Header+1) })
	err := <-written
	if err == nil && r.after(read.Header) == nil {
		err = r.write(ctx, writer, key) // the read already included the first write
	}
	done.Wait()
	if err != nil {
		return err
	}
	want := r.after(read.Header)
	if watched != nil || got.Index != want.Index || got.Value != want.Value {
		d.Report.Violate(check.Violation{
			Check: "wake-up",
			Detail: fmt.Sprintf("round %d: watch of %s from %d on %s told %s (%v); the next write was %d",
				round, key, read.Header+1, watcher.endpoints.URL(watcher.member), &got, watched, want.Index),
			Evidence: []string{read.String(), want.String()},
		})
	}
	return nil
}

// message writes x through one member and reads it on a second. It then writes y to another
// directory through a third member, passing on the index of the read. The index of y must be above
// that of x. Check verifies that watchers receive events in index order, so they see x before y.
func message(ctx context.Context, d *Driver, r *racer, round int) error {
	sender, reader, replier := r.clients[0], r.clients[1], r.clients[2]
	x := sender.Do(ctx, &history.Op{Kind: history.Set, Key: fmt.Sprintf("/send%d/%d", r.id, round%scatterDirs)})
	if err := requireOK(x); err != nil {
		return err
	}
	var seen *history.Op
	for end := time.Now().Add(eventTimeout); ; {
		seen = reader.Do(ctx, &history.Op{Kind: history.Get, Key: x.Key})
		if err := requireOK(seen); err != nil {
			return err
		}
		if seen.Value == x.Value {
			break
		}
		if time.Now().After(end) {
			d.Report.Violate(check.Violation{
				Check:    "message",
				Detail:   "a member did not show a write in time",
				Evidence: []string{x.String(), seen.String()},
			})
			return nil
		}
	}
	if d.Config.Groups > 1 {
		replier.seen = seen.Header
	}
	y := replier.Do(ctx, &history.Op{Kind: history.Set, Key: fmt.Sprintf("/reply%d-%d/key", r.id, round%scatterDirs)})
	if err := requireOK(y); err != nil {
		return err
	}
	if y.Index <= x.Index {
		d.Report.Violate(check.Violation{
			Check:    "message",
			Detail:   "an answer has a lower index than what it answers",
			Evidence: []string{x.String(), seen.String(), y.String()},
		})
	}
	return nil
}

// ownWrite writes through a member and reads there at once. Check verifies the result.
func ownWrite(ctx context.Context, _ *Driver, r *racer, round int) error {
	c := r.clients[round%len(r.clients)]
	w := c.Do(ctx, &history.Op{Kind: history.Set, Key: fmt.Sprintf("/own%d-%d/key", r.id, round%scatterDirs)})
	if err := requireOK(w); err != nil {
		return err
	}
	return requireOK(c.Do(ctx, &history.Op{Kind: history.Get, Key: w.Key, AtLeast: w.Index}))
}

func (r *racer) write(ctx context.Context, c *Client, key string) error {
	op := c.Do(ctx, &history.Op{Kind: history.Set, Key: key})
	if op.Outcome == history.OK {
		r.writes = append(r.writes, op)
	}
	return requireOK(op)
}

// after returns the racer's first write above index, or nil.
func (r *racer) after(index uint64) *history.Op {
	i, _ := slices.BinarySearchFunc(r.writes, index+1, func(op *history.Op, want uint64) int { return cmp.Compare(op.Index, want) })
	if i == len(r.writes) {
		return nil
	}
	return r.writes[i]
}

// nextEvent returns the first event of key at or above from, as the client's member reports it.
func nextEvent(ctx context.Context, c *Client, key string, from uint64) (history.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	if c.http == nil {
		c.http = c.endpoints.NewClient(c.endpoints.URL(c.member), c.Timeout)
	}
	var got history.Event
	err := c.http.Watch(ctx, apiclient.Watch{Key: key, From: from}, nil, func(e history.Event) bool { got = e; return true })
	if err == nil && got.Index == 0 {
		err = errors.New("ended without an event")
	}
	return got, err
}

func requireOK(op *history.Op) error {
	if op.Outcome != history.OK {
		return fmt.Errorf("%w: %s", errNoAnswer, op)
	}
	return nil
}
