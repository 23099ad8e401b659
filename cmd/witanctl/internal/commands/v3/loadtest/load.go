package loadtest

import (
	"context"
	"crypto/rand"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/keyrange"
)

const (
	// requestTimeout is far above what passes, so that a slow request is measured and not cut off.
	requestTimeout = 2 * time.Minute
	// removalSize is the number of keys that one request removes.
	removalSize = 10_000
)

// tally sums up the writes of a trial.
type tally struct {
	mu                    sync.Mutex
	count                 int
	sum, squares, slowest float64        // of the seconds that the successful writes took
	failures              map[string]int // by message
}

func (t *tally) add(took time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		t.failures[cli.Message(err)]++
		return
	}
	seconds := took.Seconds()
	t.count, t.sum, t.squares, t.slowest = t.count+1, t.sum+seconds, t.squares+seconds*seconds, max(t.slowest, seconds)
}

func (t *tally) deviation() float64 {
	n := float64(max(t.count, 1))
	return math.Sqrt(max(t.squares/n-t.sum/n*t.sum/n, 0))
}

// verdict begins one with the failed writes.
func (t *tally) verdict() (v verdict) {
	if len(t.failures) > 0 {
		v.add(false, "FAIL: too many errors")
	}
	for _, message := range slices.Sorted(maps.Keys(t.failures)) {
		v.add(false, "FAIL: ERROR(%s) -> %d", message, t.failures[message])
	}
	return v
}

// write puts a new key for each step of pace, which yields what the progress line says.
// Keys and values are random, because the members compress them.
func (t *trial) write(ctx context.Context, keySize, valueSize int, pace iter.Seq[string]) *tally {
	result := &tally{failures: map[string]int{}}
	progress := t.app.Progress()
	defer progress.Clear()
	var writers sync.WaitGroup
	slots := make(chan struct{}, t.clients)
	for step := range pace {
		if slots <- struct{}{}; ctx.Err() != nil {
			break
		}
		progress.Updatef("%s", step)
		writers.Go(func() {
			// A cancelled put could arrive after the removal of the keys.
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
			defer cancel()
			key, value, start := t.prefix+random(keySize), random(valueSize), time.Now()
			_, err := t.client.Put(ctx, key, value)
			result.add(time.Since(start), err)
			<-slots
		})
	}
	writers.Wait()
	return result
}

func random(size int) string {
	var text strings.Builder
	for text.Len() < size {
		text.WriteString(rand.Text())
	}
	return text.String()[:size]
}

// cleanUp removes the keys, also after an interrupt, and then does what the flags ask for.
func (t *trial) cleanUp(ctx context.Context) error {
	var revision int64
	for more := true; more; {
		var err error
		if revision, more, err = t.removeSome(context.WithoutCancel(ctx)); err != nil {
			return fmt.Errorf("the keys below %q are not removed: %w", t.prefix, err)
		}
	}
	if t.compact && ctx.Err() == nil {
		if err := t.announce(ctx, "Compacting", "Compacted", fmt.Sprint("with revision ", revision), func(ctx context.Context) error {
			_, err := t.client.Compact(ctx, revision, clientv3.WithCompactPhysical())
			return err
		}); err != nil {
			return err
		}
	}
	if !t.defrag || ctx.Err() != nil {
		return nil
	}
	for _, endpoint := range t.dialer.Endpoints {
		if err := t.announce(ctx, "Defragmenting", "Defragmented", fmt.Sprintf("%q", endpoint), func(ctx context.Context) error {
			_, err := t.client.Defragment(ctx, endpoint)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// removeSome removes the first keys. Millions in one revision would stall the cluster.
func (t *trial) removeSome(ctx context.Context) (revision int64, more bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	first, err := t.client.Get(ctx, t.prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly(), clientv3.WithLimit(removalSize))
	if err != nil {
		return 0, false, err
	}
	_, end := keyrange.PrefixRequest([]byte(t.prefix))
	if first.More {
		end = first.Kvs[len(first.Kvs)-1].Key
	}
	removed, err := t.client.Delete(ctx, t.prefix, clientv3.WithRange(string(end)))
	if err != nil {
		return 0, false, err
	}
	return removed.Header.GetRevision(), first.More, nil
}

func (t *trial) announce(ctx context.Context, doing, done, what string, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := t.app.Printf("%s %s\n", doing, what); err != nil {
		return err
	}
	if err := do(ctx); err != nil {
		return err
	}
	return t.app.Printf("%s %s\n", done, what)
}
