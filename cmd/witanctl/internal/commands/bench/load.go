package bench

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"iter"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// maxLatency is the top of the histogram.
const maxLatency = time.Hour

type result struct {
	Workload  string  `json:"workload"`
	Requests  int64   `json:"requests"`
	PerSecond int64   `json:"perSecond"`
	P50       float64 `json:"p50Ms"`
	P90       float64 `json:"p90Ms"`
	P99       float64 `json:"p99Ms"`
	Max       float64 `json:"maxMs"`
}

// measure runs one workload. The first error ends it, with the result so far.
func (b *benchmark) measure(ctx context.Context, workload string) (result, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	progress, start := b.app.Progress(), time.Now()
	defer progress.Clear()

	var mu sync.Mutex
	micros := hdrhistogram.New(1, maxLatency.Microseconds(), 3)
	rate := func() int64 { return int64(float64(micros.TotalCount()) / time.Since(start).Seconds()) }
	record := func(latency time.Duration) (more bool) {
		mu.Lock()
		defer mu.Unlock()
		_ = micros.RecordValue(min(latency, maxLatency).Microseconds()) // it is in range
		progress.Updatef("%s: %s of %s, %d per second", workload, time.Since(start).Truncate(time.Second), b.duration, rate())
		return time.Since(start) < b.duration && ctx.Err() == nil
	}
	var clients sync.WaitGroup
	for i := range b.clients {
		clients.Go(func() {
			if err := b.drive(ctx, workload, strconv.Itoa(i), record); err != nil {
				fail(err)
			}
		})
	}
	clients.Wait()
	ms := func(percent float64) float64 { return float64(micros.ValueAtQuantile(percent)) / 1000 }
	return result{workload, micros.TotalCount(), rate(), ms(50), ms(90), ms(99), ms(100)}, context.Cause(ctx)
}

// drive is one client. It makes requests until record returns false.
func (b *benchmark) drive(ctx context.Context, workload, name string, record func(time.Duration) bool) error {
	random := make([]byte, b.valueSize) // a repeated letter would compress to nothing
	_, _ = rand.Read(random)
	value := base64.RawURLEncoding.EncodeToString(random)[:b.valueSize]
	// A cancelled put could arrive after the removal of the directory, and create it again.
	uncancelled := context.WithoutCancel(ctx)
	key, err := b.scratch.Key(uncancelled, name, value)
	if err != nil {
		return err
	}
	// The first call of nextEvent opens the stream.
	nextEvent, stop := iter.Pull(key.Watch(ctx))
	defer stop()
	for {
		sent := time.Now()
		if workload == "get" {
			err = key.Get(ctx, b.quorum)
		} else if err = key.Put(uncancelled); err == nil && workload == "watch" {
			err, _ = nextEvent()
		}
		if err != nil || !record(time.Since(sent)) {
			return err
		}
	}
}
