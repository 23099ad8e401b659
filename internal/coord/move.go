package coord

import (
	"context"
	"fmt"
	"path"
	"slices"
)

// moving returns the operations that rename a key, if it is unchanged and the new name is free.
func moving(from Node, to string) []Op {
	return []Op{{Kind: Delete, Key: from.Key, PrevIndex: from.Modified}, {Kind: Create, Key: to, Value: from.Value}}
}

// move renames a key in one batch, between other operations. A value that is too large for a client's
// batch is copied first: a failure then leaves it in both places.
func (s Store) move(ctx context.Context, before []Op, from Node, to string, after ...Op) error {
	batch := func(ops []Op) error {
		_, unknown, err := s.do(ctx, slices.Concat(before, ops, after)...)
		if c := s.cause(err); unknown != nil && c.Gone() && c.Op == len(before) {
			return nil // the attempt whose response was lost has removed the key
		}
		return err
	}
	ops := moving(from, to)
	if err := batch(ops); s.cause(err).Reason != TooLarge {
		return err
	}
	if err := s.copyOnce(ctx, ops[1]); err != nil {
		return err
	}
	return batch(ops[:1])
}

// copyOnce creates a key, unless an earlier attempt has created it with the same value.
func (s Store) copyOnce(ctx context.Context, create Op) error {
	err := s.Write(ctx, create)
	if s.cause(err).Reason == Exists {
		if page, err := s.Keys.Get(ctx, create.Key, Read{Limit: 1}); err == nil && page.Node.Value == create.Value {
			return nil
		}
	}
	return err
}

// freeID returns an id for a job whose own is taken. Somebody has chosen that, and has used it before.
func freeID(id string, job Node) string { return fmt.Sprint(id, "-", job.Modified) }

// setAside moves a job to Dir/failed, if the operations first succeed.
func (q Queue) setAside(ctx context.Context, first []Op, job Node, tries int, reason string) error {
	moveTo := func(id string) error {
		return q.move(ctx, first, job, q.key(failedDir, id), Op{Kind: Set, Key: q.key(reasonsDir, id), Value: fmt.Sprint(tries, " ", reason)})
	}
	err := moveTo(job.Name())
	if q.cause(err).Reason == Exists {
		err = moveTo(freeID(job.Name(), job))
	}
	if err == nil {
		q.forgetTries(ctx, job.Name())
	}
	return err
}

// forgetTries removes the counts of jobs that are gone. If that fails, a later claim does it.
func (q Queue) forgetTries(ctx context.Context, ids ...string) {
	var ops []Op
	for _, id := range ids {
		ops = append(ops, Op{Kind: Check, Key: q.JobKey(id), Absent: true}, Op{Kind: Delete, Key: q.key(triesDir, id)})
	}
	if len(ops) > 0 {
		_, _ = q.Keys.Do(ctx, ops...)
	}
}

// OnlyTidies reports whether a batch changes nothing but counts of tries, as the one that follows a move does.
func OnlyTidies(ops []Op) bool {
	return !slices.ContainsFunc(ops, func(op Op) bool { return op.Kind != Check && nameOf(path.Dir(op.Key)) != triesDir })
}
