package services

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// AllSkipped returns every key that is not understood, from the member's own copy. A client may see
// only what Readable leaves of them.
func AllSkipped(ctx context.Context, src Source) ([]service.Skipped, error) {
	everything := new(auth.Table).Grant(auth.Caller{}) // as with auth disabled
	// No instance has the empty tag, so none is kept in memory.
	l, err := Read(ctx, src, Query{Grant: everything, Tags: []string{""}})
	return l.Skipped, err
}

// Readable returns those of the keys that a listing shows under g. It does not change skipped.
func Readable(g auth.Grant, skipped []service.Skipped) []service.Skipped {
	q := Query{Grant: g}
	return slices.DeleteFunc(slices.Clone(skipped), func(s service.Skipped) bool { return !q.shows(store.ParseKey(s.Key)) })
}
