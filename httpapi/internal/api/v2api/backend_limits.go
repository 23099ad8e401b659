package v2api

import (
	"cmp"
	"context"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// keyLimitBackend rejects writes to keys above the configured limits. Such keys
// can still be read and deleted: they may be older than the limits.
type keyLimitBackend struct {
	Backend
	bytes, depth int
}

// limitKeys returns b with the limits of c, if they are below the store's.
func limitKeys(b Backend, c *Config) Backend {
	limited := &keyLimitBackend{Backend: b, bytes: cmp.Or(c.MaxKeyBytes, store.MaxKeyBytes), depth: cmp.Or(c.MaxKeyDepth, store.MaxDepth)}
	if limited.bytes >= store.MaxKeyBytes && limited.depth >= store.MaxDepth {
		return b
	}
	return limited
}

// Do implements Backend.
func (b *keyLimitBackend) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	if rejected := b.check(&cmd); rejected != nil {
		return cluster.Answer{}, rejected
	}
	for i := range cmd.Batch {
		if rejected := b.check(&cmd.Batch[i]); rejected != nil {
			return cluster.Answer{}, rejected.AtOp(i)
		}
	}
	return b.Backend.Do(ctx, cmd, seen)
}

func (b *keyLimitBackend) check(cmd *store.Command) *reply.V2Error {
	key := cmd.Key.String()
	switch cmd.Op {
	case store.OpBatch, store.OpCheck, store.OpCheckDir, store.OpDelete, store.OpCompareAndDelete:
		return nil
	case store.OpCreateInOrder:
		key = strings.TrimSuffix(key, "/") + "/00000000000000000000" // the length of the generated name
	}
	if len(key) > b.bytes {
		return reply.V2Errorf(apierror.V2InvalidField, "the key is %d bytes, more than --max-key-bytes %d allows", len(key), b.bytes)
	}
	if depth := strings.Count(key, "/"); depth > b.depth {
		return reply.V2Errorf(apierror.V2InvalidField, "the key has %d parts, more than --max-key-depth %d allows", depth, b.depth)
	}
	return nil
}
