package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/store"
)

// Survivor is what Survey found in one data directory.
type Survivor struct {
	Dir string
	Err error // why the cluster cannot go on with it; nothing else is set then

	ClusterID uint64
	Self      Member
	Members   []Member // all that it knows of, Self included
	Indexes   []uint64 // the frontier of each key group, once what is committed is applied

	// Missing are the changes that another of the directories has and this one lacks.
	Missing Changes
	// Undecided are the writes in its log that none of the directories knows to be
	// committed. Clients may have been told that they were done.
	Undecided Changes
	// MetaBehind says that another directory knows more of members and users.
	MetaBehind bool

	open *aside
	meta uint64 // log position of the meta group's last command
}

// Changes counts changes of keys.
type Changes struct {
	Count    uint64
	Estimate bool     // the history does not reach back far enough; Count is an upper bound
	Keys     []string // the first few different keys
}

const shownKeys = 10

func (c *Changes) add(k store.Key) {
	c.Count++
	if len(c.Keys) < shownKeys && !slices.Contains(c.Keys, k.String()) {
		c.Keys = append(c.Keys, k.String())
	}
}

// Survey compares the data directories of stopped members of one cluster, to tell
// what Recover would lose with each. To know that it has to apply their logs, so it
// works on copies in the temporary directory and leaves the originals as they are.
func Survey(ctx context.Context, c Config, dirs []string) (_ []Survivor, err error) {
	scratch, err := os.MkdirTemp("", "witan-recover-")
	if err != nil {
		return nil, fmt.Errorf("cluster: %w: %w", errNoCopy, err)
	}
	all := make([]Survivor, len(dirs))
	defer func() {
		for i := range all {
			if all[i].open != nil {
				err = errors.Join(err, all[i].open.close())
			}
		}
		err = errors.Join(err, os.RemoveAll(scratch))
	}()
	var usable []*Survivor
	for i, dir := range dirs {
		s := &all[i]
		s.Dir, c.DataDir = dir, filepath.Join(scratch, strconv.Itoa(i))
		switch s.Err = s.load(ctx, c); {
		case errors.Is(s.Err, errNoCopy), ctx.Err() != nil:
			return nil, fmt.Errorf("cluster: %s: %w", dir, cmp.Or(context.Cause(ctx), s.Err))
		case s.Err != nil:
		case len(usable) > 0 && (s.ClusterID != usable[0].ClusterID || s.open.id.Seed != usable[0].open.id.Seed):
			return nil, fmt.Errorf("cluster: %s and %s are of different clusters, or one was recovered already; leave one out", usable[0].Dir, dir)
		default:
			usable = append(usable, s)
		}
	}
	for _, s := range usable {
		if err := s.compare(usable); err != nil {
			return nil, fmt.Errorf("cluster: %s: %w", s.Dir, err)
		}
	}
	return all, nil
}

// load copies the directory to c.DataDir and applies there what is committed.
func (s *Survivor) load(ctx context.Context, c Config) error {
	id, err := copyStopped(s.Dir, c.DataDir)
	if err != nil {
		return err
	}
	if s.open, _, err = openForRecovery(ctx, c, id); err != nil {
		return err
	}
	s.ClusterID, s.Self, s.Members = id.ClusterID, s.open.meta.Table().Members[id.MemberID].Member, s.open.meta.Members()
	for _, g := range s.open.keys.Groups {
		s.Indexes = append(s.Indexes, g.Store.Frontier())
	}
	log, err := s.open.nh.GetLogReader(raftlog.MetaShard)
	if err != nil {
		return err
	}
	first, _ := log.GetRange()
	last, err := lastCommand(log)
	s.meta = max(last, first-1)
	return err
}

// applied returns the log position that a key group's store has.
func (s *Survivor) applied(group int) uint64 {
	_, raftIndex := s.open.keys.Groups[group].Store.Position()
	return raftIndex
}

// compare holds s, group by group, against the directory that has come furthest there.
func (s *Survivor) compare(all []*Survivor) error {
	s.MetaBehind = slices.ContainsFunc(all, func(other *Survivor) bool { return other.meta > s.meta })
	for g := range s.Indexes {
		best := slices.MaxFunc(all, func(a, b *Survivor) int { return cmp.Compare(a.applied(g), b.applied(g)) })
		if err := errors.Join(s.findMissing(g, best), s.findUndecided(g, best.applied(g)+1)); err != nil {
			return fmt.Errorf("group %d: %w", g, err)
		}
	}
	return nil
}

// findMissing reads from the history of best what s lacks in a group.
func (s *Survivor) findMissing(group int, best *Survivor) error {
	q := store.HistoryQuery{
		From: s.Indexes[group] + 1, To: best.Indexes[group],
		Scope: store.Scope{Recursive: true, Hidden: true}, Events: logPage, Bytes: 1 << 20,
	}
	for q.From <= q.To {
		events, next, err := best.open.keys.Groups[group].Store.ReadHistory(q)
		if cleared := new(store.Error); errors.As(err, &cleared) && cleared.Code == store.CodeEventIndexCleared {
			s.Missing.Count += (q.To-q.From)/uint64(len(s.Indexes)) + 1
			s.Missing.Estimate = true
			return nil
		}
		if err != nil {
			return err
		}
		for _, e := range events {
			s.Missing.add(e.Node.Key)
		}
		q.From = next
	}
	return nil
}

// findUndecided reads the writes in a group's log from a position on.
func (s *Survivor) findUndecided(group int, from uint64) error {
	entries, err := s.open.entriesFrom(group, from)
	if err != nil {
		return err
	}
	seen := map[[3]uint64]bool{} // a proposal without an answer is repeated
	for _, e := range entries {
		for i := range e.commands {
			c := &e.commands[i]
			if id := [3]uint64{c.Origin, c.Boot, c.Seq}; !seen[id] {
				seen[id] = true
				s.Undecided.addCommand(c)
			}
		}
	}
	return nil
}

func (c *Changes) addCommand(cmd *store.Command) {
	switch cmd.Op {
	case store.OpAdvance, store.OpTick, store.OpCheck:
	case store.OpBatch:
		for i := range cmd.Batch {
			c.addCommand(&cmd.Batch[i])
		}
	default:
		c.add(cmd.Key)
	}
}
