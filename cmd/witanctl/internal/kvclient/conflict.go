package kvclient

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

// maxResends is how many conflicts a batch may meet before it is split, since each sends the whole batch again.
const maxResends = 8

// conflictError is an ErrChanged whose key is known.
type conflictError struct {
	error
	key string
}

func (e conflictError) Unwrap() error { return e.error }

// SkippedError says that Apply has made all changes but those of Keys. It wraps the first conflict.
type SkippedError struct {
	error
	Keys []string // one for each change
}

func (e *SkippedError) Unwrap() error { return e.error }

// skipper sends batches without the keys that others have changed.
type skipper struct {
	client  Client
	maySkip func(undo.Step) bool
	wrote   func(undo.Span)
	changed map[string]bool
	skipped SkippedError
}

// send makes the changes of a batch that meet no conflict, atomically, and returns their number.
func (s *skipper) send(ctx context.Context, batch []undo.Step) (made int, _ error) {
	for range maxResends {
		rest := slices.DeleteFunc(slices.Clone(batch), s.skips)
		events, err := s.client.send(ctx, rest, Guard{})
		if err == nil {
			if s.wrote != nil && events.Last != 0 {
				s.wrote(events)
			}
			for _, c := range batch {
				if s.skips(c) {
					s.skipped.Keys = append(s.skipped.Keys, c.Key())
				}
			}
			return len(rest), nil
		}
		if !errors.Is(err, ErrChanged) || s.maySkip == nil {
			return 0, err
		}
		conflict, _ := errors.AsType[conflictError](err)
		i := slices.IndexFunc(rest, func(c undo.Step) bool { return len(rest) == 1 || c.Key() == conflict.key })
		if i < 0 { // smaller batches find the key
			break
		}
		if !s.maySkip(rest[i]) {
			return 0, err
		}
		if s.changed[rest[i].Key()] = true; s.skipped.error == nil {
			s.skipped.error = err
		}
	}
	return 0, ErrTooLarge
}

// skips reports whether c has met a conflict, or writes below a node of v2 that has. That node may still be a key,
// or a directory that has expired and would come back without its TTL.
func (s *skipper) skips(c undo.Step) bool {
	if len(s.changed) > 0 && c.New != nil && s.client.Layout() == treefile.V2 {
		for dir := path.Dir(c.Key()); dir != "/"; dir = path.Dir(dir) {
			if s.changed[dir] {
				return true
			}
		}
	}
	return s.changed[c.Key()]
}
