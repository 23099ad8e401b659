package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// The range of the keys that the probes write, in both APIs.
const (
	keyPrefix    = "/writes/"
	keyPrefixEnd = "/writes0"
)

// store is one API of one member.
type store interface {
	put(ctx context.Context, key, value string) error
	// list returns all keys with keyPrefix and their values, by a linearizable read.
	list(ctx context.Context) (map[string]string, error)
}

// ledger remembers the acknowledged writes to one API. It is safe for concurrent use.
type ledger struct {
	attempts atomic.Int64

	mu           sync.Mutex
	acknowledged map[string]string
}

func newLedger() *ledger { return &ledger{acknowledged: map[string]string{}} }

// write writes a new key. No key is written twice, because a later write would hide the loss of an earlier one.
func (l *ledger) write(ctx context.Context, to store) error {
	n := l.attempts.Add(1)
	key, value := fmt.Sprintf("%s%06d", keyPrefix, n), fmt.Sprint("value-", n)
	if err := to.put(ctx, key, value); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged[key] = value
	return nil
}

// verify fails unless the store has every acknowledged write, and returns their number. A write that was not
// acknowledged may be there or not.
func (l *ledger) verify(ctx context.Context, in store) (int, error) {
	l.mu.Lock()
	acknowledged := maps.Clone(l.acknowledged)
	l.mu.Unlock()
	if len(acknowledged) == 0 {
		return 0, nil
	}
	var stored map[string]string
	err := retry(ctx, func(ctx context.Context) (err error) {
		stored, err = in.list(ctx)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("read the acknowledged writes: %w", err)
	}
	var lost []string
	for key, value := range acknowledged {
		if stored[key] != value {
			lost = append(lost, key)
		}
	}
	if len(lost) > 0 {
		return 0, fmt.Errorf("%d of %d acknowledged writes are lost, the first being %s", len(lost), len(acknowledged), slices.Min(lost))
	}
	return len(acknowledged), nil
}
