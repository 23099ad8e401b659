package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/store"
)

// The store's own limits of a key, which Config can only lower.
const (
	MaxKeyBytes = store.MaxKeyBytes
	MaxKeyDepth = store.MaxDepth
)

// keyLimitBackend refuses writes to keys above the configured limits. Such keys
// can still be read and deleted: they may be older than the limits.
type keyLimitBackend struct {
	Backend
	bytes, depth int
}

// limitKeys returns b with the limits of c, if they are below the store's.
func limitKeys(b Backend, c *Config) Backend {
	limited := &keyLimitBackend{Backend: b, bytes: cmp.Or(c.MaxKeyBytes, MaxKeyBytes), depth: cmp.Or(c.MaxKeyDepth, MaxKeyDepth)}
	if limited.bytes >= MaxKeyBytes && limited.depth >= MaxKeyDepth {
		return b
	}
	return limited
}

// Do implements Backend.
func (b *keyLimitBackend) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	if refused := b.check(&cmd); refused != nil {
		return cluster.Answer{}, refused
	}
	for i := range cmd.Batch {
		if refused := b.check(&cmd.Batch[i]); refused != nil {
			return cluster.Answer{}, refused.AtOp(i)
		}
	}
	return b.Backend.Do(ctx, cmd, seen)
}

func (b *keyLimitBackend) check(cmd *store.Command) *store.Error {
	key := cmd.Key.String()
	switch cmd.Op {
	case store.OpBatch, store.OpCheck, store.OpDelete, store.OpCompareAndDelete:
		return nil
	case store.OpCreateInOrder:
		key = strings.TrimSuffix(key, "/") + "/00000000000000000000" // the length of the generated name
	}
	if len(key) > b.bytes {
		return &store.Error{Code: store.CodeInvalidField, Cause: fmt.Sprintf("the key is %d bytes, more than --max-key-bytes %d allows", len(key), b.bytes)}
	}
	if depth := strings.Count(key, "/"); depth > b.depth {
		return &store.Error{Code: store.CodeInvalidField, Cause: fmt.Sprintf("the key has %d parts, more than --max-key-depth %d allows", depth, b.depth)}
	}
	return nil
}
