package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// measureFanOut measures the delivery of events to long polls on one key. In each cycle the key is
// written while all watchers wait. The next cycle starts when all have their event and wait again.
// The cost of a delivery includes the next long poll, and latency counts from sending the write.
func measureFanOut(ctx context.Context, t *target, u turn) (sample, error) {
	f := &fanOut{arrived: make([]time.Time, u.watchers), all: make(chan struct{}, 1), failed: make(chan error, u.watchers)}
	defer f.close()
	if err := f.connect(ctx, t, u); err != nil {
		return sample{}, err
	}
	return t.measure(ctx, u, f.run)
}

// fanOut holds the watchers and the writer of one measurement.
type fanOut struct {
	watchers []*watcher
	writer   clients
	write    func() error // changes the key
	arrived  []time.Time  // when each watcher had its event; read when all are waiting

	pending atomic.Int64  // how many watchers are not waiting yet
	all     chan struct{} // has one element when pending has become 0
	failed  chan error    // errors of watchers
	wg      sync.WaitGroup
}

// connect opens the connections and waits until the server has accepted all watches.
func (f *fanOut) connect(ctx context.Context, t *target, u turn) (err error) {
	if f.writer, err = dialAll(ctx, t.addrs(), 1); err != nil {
		return err
	}
	f.writer.prepare([]requestTemplate{put(keyPath)}, u.valueSize, func(int) picker { return nil })
	f.write = func() error {
		_, err := f.writer[0].call(f.writer[0].cycle[0])
		return err
	}
	if f.watchers, err = dialWatchers(ctx, t.addrs(), u.watchers, 1); err != nil {
		return err
	}
	f.pending.Store(int64(u.watchers))
	for i, w := range f.watchers {
		f.wg.Go(func() { f.failed <- w.run(f, i) })
	}
	return f.wait(ctx)
}

// close ends all connections and waits until the watchers have noticed.
func (f *fanOut) close() {
	f.writer.close()
	closeWatchers(f.watchers)
	f.wg.Wait()
}

// run repeats the cycle until the given time, at least once, and returns the latencies.
func (f *fanOut) run(ctx context.Context, until time.Time) (*histogram, error) {
	latency := newHistogram()
	for latency.TotalCount() == 0 || time.Now().Before(until) {
		f.pending.Store(int64(len(f.arrived)))
		sent := time.Now()
		if err := f.write(); err != nil {
			return nil, err
		}
		if err := f.wait(ctx); err != nil {
			return nil, err
		}
		for _, arrived := range f.arrived {
			latency.add(arrived.Sub(sent))
		}
	}
	return latency, nil
}

// ready says that one more watcher is waiting.
func (f *fanOut) ready() {
	if f.pending.Add(-1) == 0 {
		f.all <- struct{}{}
	}
}

// wait returns when all watchers are waiting.
func (f *fanOut) wait(ctx context.Context) error {
	select {
	case <-f.all:
		return nil
	case err := <-f.failed:
		return fmt.Errorf("watcher: %w", err)
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(requestTimeout):
		return fmt.Errorf("%d of %d watchers have not got their event", f.pending.Load(), len(f.arrived))
	}
}

// watcher is one connection that waits for events of one key.
type watcher struct {
	conn      net.Conn
	responses *responseReader
	request   request
}

// watcherBuffer is enough for the head of a response and a short event, bytes.
const watcherBuffer = 2 << 10

// dialWatchers connects n watchers, watcher i for key i mod keys.
func dialWatchers(ctx context.Context, addrs []string, n, keys int) (list []*watcher, err error) {
	for i := range n {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addrs[i%len(addrs)])
		if err != nil {
			closeWatchers(list)
			return nil, err
		}
		w := &watcher{
			conn:      conn,
			responses: &responseReader{from: conn, buf: make([]byte, watcherBuffer)},
			request:   get(keyPath+"?wait=true&waitIndex={i}").requestOn(conn, 0),
		}
		w.request.setKey(uint64(i % keys))
		list = append(list, w)
	}
	return list, nil
}

func closeWatchers(list []*watcher) {
	for _, w := range list {
		_ = w.conn.Close()
	}
}

// run waits for one event after the other until the connection ends.
func (w *watcher) run(f *fanOut, i int) error {
	if err := w.startWatch(); err != nil {
		return err
	}
	f.ready()
	for {
		event, err := w.responses.nextEvent()
		if err != nil {
			return err
		}
		f.arrived[i] = time.Now()
		if err := w.pollAgain(event); err != nil {
			return err
		}
		f.ready()
	}
}

// startWatch sends the request and returns when the server has accepted it.
func (w *watcher) startWatch() error {
	if _, err := w.conn.Write(w.request.bytes); err != nil {
		return err
	}
	return w.responses.open()
}

// pollAgain starts the next long poll, at the index after event.
func (w *watcher) pollAgain(event []byte) error {
	index, err := modifiedIndex(event)
	if err != nil {
		return err
	}
	if err := w.responses.drain(); err != nil {
		return err
	}
	w.request.setIndex(index + 1)
	return w.startWatch()
}

// measureWatcherMemory measures the memory of an idle long poll on a key of its own, in bytes. It
// needs a new server, because a server keeps memory that it has once used.
func measureWatcherMemory(ctx context.Context, t *target, u turn) (sample, error) {
	before, err := measureMemory(ctx, t, u)
	if err != nil {
		return sample{}, err
	}
	list, err := dialWatchers(ctx, t.addrs(), u.watchers, u.watchers)
	if err != nil {
		return sample{}, err
	}
	defer closeWatchers(list)
	for _, w := range list {
		if err := errors.Join(w.conn.SetDeadline(time.Now().Add(requestTimeout)), w.startWatch()); err != nil {
			return sample{}, fmt.Errorf("watcher: %w", err)
		}
	}
	after, err := measureMemory(ctx, t, u)
	return sample{Cost: (after.Cost - before.Cost) / float64(u.watchers)}, err
}
