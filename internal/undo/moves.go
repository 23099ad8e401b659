package undo

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/internal/changelist"
)

// The history does not record a move as such. It has one change that wrote a value to one key, and removed another key
// with the same value. If only the first key is below the root, reverting it would destroy the only copy, unless the
// second key has that value again, for example because its directory was undone first.

// moves has each value that the selected changes wrote below the root.
type moves map[string]*move

type move struct {
	targets []string // the keys below the root that got the value
	sources []string // the keys beyond the root that were removed with it
}

func (c *Change) watchesMoves() bool { return c.Root != c.Layout.All() && !c.DeleteAdded }

func hasValue(s *changelist.State) bool { return s != nil && !s.Dir && !s.Unknown }

func (m moves) noteInside(e changelist.Edit) {
	if !hasValue(e.New) {
		return
	}
	if m[e.New.Value] == nil {
		m[e.New.Value] = &move{}
	}
	m[e.New.Value].targets = append(m[e.New.Value].targets, e.Key)
}

// noteOutside takes an edit beyond the root, after all those below it.
func (c *Change) noteOutside(e changelist.Edit) error {
	removed := e.New == nil || e.New.Dir
	if !removed || !hasValue(e.Old) {
		return nil
	}
	m := c.moves[e.Old.Value]
	if m == nil {
		return nil
	}
	m.sources = append(m.sources, e.Key)
	if c.Reserve != nil {
		return c.Reserve(keyBytes + len(e.Key))
	}
	return nil
}

// keepMoved changes the verdict of the keys that were moved here, unless all sources have their values again. One
// missing source stops the whole undo, so the others need not be read.
func (p *present) keepMoved(ctx context.Context) error {
	var targets []string
	restored := true
	for value, m := range p.moves {
		atStake := slices.DeleteFunc(slices.Clone(m.targets), func(key string) bool { return !p.isAtStake(key) })
		if len(m.sources) == 0 || len(atStake) == 0 {
			continue
		}
		targets = append(targets, atStake...)
		if !restored {
			continue
		}
		var err error
		if restored, err = p.allHave(ctx, m.sources, value); err != nil {
			return err
		}
	}
	if restored {
		return nil
	}
	for _, key := range targets {
		p.byKey[key].verdict = moved
	}
	return nil
}

// isAtStake reports whether a key has a value that the undo is meant to remove or overwrite.
func (p *present) isAtStake(key string) bool {
	en := p.byKey[key]
	if en == nil || en.now == nil || en.now.Dir {
		return false
	}
	return en.verdict == revert || en.verdict == onlyCopy
}

// allHave reports whether the caller can see that each key has a value now.
func (p *present) allHave(ctx context.Context, keys []string, value string) (bool, error) {
	for _, key := range keys {
		n, err := p.source.Lookup(ctx, key, 0)
		if p.source.IsDenied(err) {
			return false, nil
		}
		if err != nil || n == nil {
			return false, err
		}
		if n.Dir || n.Value != value {
			return false, nil
		}
	}
	return true, nil
}
