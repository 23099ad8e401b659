package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/store"
)

// Survivor describes one of the data directories given to Survey.
type Survivor struct {
	Dir string
	Err error // why the directory cannot be recovered; the fields below are not set then

	ClusterID uint64
	Founding  uint64 // tells clusters with the same id apart; 0 if the directory does not record it
	Self      membership.Member
	Members   []membership.Member // from its member table, including Self
	Indexes   []uint64            // the frontier of each key group, with the whole log applied
	// The v3 key space of the v3 API, likewise. Revision is 0 if the directory has none.
	Revision, FlatKeys, Leases int64
	// LastWrite is the time of its newest write of a key in either API, or zero if its history has none.
	LastWrite time.Time

	// Missing are the changes that another of the directories has and this one lacks.
	Missing Changes
	// Undecided are the writes in its log that none of the directories knows to be
	// committed. Clients may have been told that they were done, so a recovery keeps them.
	Undecided Changes
	// MetaBehind says that another directory has newer changes of members or users.
	MetaBehind bool
	// AddedBehind names the groups beside the tree of which another directory has more log entries.
	AddedBehind []string
	// Damage is what keeps the member from starting as it is.
	Damage Damage
	// Rejected is why the member has stopped for good, or "". Its data may differ from the others', whatever the indexes say.
	Rejected string
	// OtherPasts are the directories that have gone another way, because a majority was set back to old disks.
	// Each side may hold writes that the other lacks. The fields above compare this directory only with the rest.
	OtherPasts []string
	// Advertised are the peer URLs of its last start, if its cluster knows it at others.
	Advertised []string

	// The temporary copy, while Survey runs.
	open *member
	lock *datadir.Lock
}

// Changes counts changes of keys.
type Changes struct {
	Count    uint64
	Estimate bool     // the history does not reach back far enough; Count is an upper bound
	Keys     []string // the first few different keys; those of the v3 API begin with "v3:"
}

const shownKeys = 10

func (c *Changes) add(key string) {
	c.Count++
	if len(c.Keys) < shownKeys && !slices.Contains(c.Keys, key) {
		c.Keys = append(c.Keys, key)
	}
}

// Survey compares the data directories of stopped members of one cluster, and reports for each what
// Recover would lose. It has to apply their logs, so it works on temporary copies and does not
// change the originals. The result is in the order of dirs. c.DataDir is ignored. Directories of
// different clusters or bootstraps are an error.
func Survey(ctx context.Context, c Config, dirs []string) (_ []Survivor, err error) {
	scratch, err := os.MkdirTemp("", "witan-recover-")
	if err != nil {
		return nil, fmt.Errorf("cluster: %w: %w"+tempAdvice, errNoCopy, err)
	}
	all := make([]Survivor, len(dirs))
	defer func() {
		for i := range all {
			if all[i].open != nil {
				err = errors.Join(err, all[i].open.close(), all[i].lock.Close())
			}
		}
		err = errors.Join(err, os.RemoveAll(scratch))
	}()
	var usable []*Survivor
	for i, dir := range dirs {
		s := &all[i]
		s.Dir, c.DataDir = dir, filepath.Join(scratch, strconv.Itoa(i))
		switch s.Err = originalError(s.load(ctx, c), c.DataDir, dir); {
		case ctx.Err() != nil:
			return nil, fmt.Errorf("cluster: %s: %w", dir, context.Cause(ctx))
		case errors.Is(s.Err, errNoCopy):
			return nil, fmt.Errorf("cluster: %s: %w"+tempAdvice, dir, s.Err)
		case s.Err != nil:
		case len(usable) > 0 && (s.ClusterID != usable[0].ClusterID || s.open.id.Lineage != usable[0].open.id.Lineage):
			return nil, fmt.Errorf("cluster: %s and %s are of different clusters, or one was recovered already; leave one out", usable[0].Dir, dir)
		default:
			usable = append(usable, s)
		}
	}
	if err := checkOneBootstrap(usable); err != nil {
		return nil, err
	}
	findOtherPasts(usable)
	for _, s := range usable {
		samePast := slices.DeleteFunc(slices.Clone(usable), func(other *Survivor) bool { return slices.Contains(s.OtherPasts, other.Dir) })
		if err := s.compare(samePast); err != nil {
			return nil, fmt.Errorf("cluster: %s: %w", s.Dir, err)
		}
	}
	return all, nil
}

// load copies the directory to c.DataDir, opens the copy, and applies its logs.
func (s *Survivor) load(ctx context.Context, c Config) error {
	id, err := copyStopped(s.Dir, c.DataDir, loadStopped)
	if err != nil {
		return err
	}
	if s.lock, err = datadir.LockDir(c.DataDir); err != nil {
		return fmt.Errorf("%w: %w", errNoCopy, err)
	}
	if s.open, _, err = openForRecovery(ctx, &c, id, s.lock); err != nil {
		return errors.Join(err, s.lock.Close())
	}
	if err := s.open.applyTails(ctx); err != nil {
		err = errors.Join(err, s.open.close(), s.lock.Close())
		s.open = nil
		return err
	}
	self, _ := s.open.self()
	s.Damage = s.open.damage.of(c.DataDir, s.Dir)
	s.Rejected, _ = id.Rejected(s.Dir) // most directories have no record
	if !membership.SameURLs(id.PeerURLs, self.PeerURLs) {
		s.Advertised = id.PeerURLs
	}
	s.ClusterID, s.Self, s.Members = id.ClusterID, self.Member, s.open.meta.Members()
	s.Founding, s.LastWrite = s.open.bootstrapID(), s.open.lastWrite()
	s.readPositions()
	return nil
}

// readPositions notes how far the open stores are.
func (s *Survivor) readPositions() {
	for _, st := range s.open.stores {
		s.Indexes = append(s.Indexes, st.Frontier())
	}
	if _, st := s.open.v3(); st != nil {
		stats := st.Stats()
		s.Revision, s.FlatKeys, s.Leases = stats.Revision, stats.Keys, stats.Leases
	}
}

// lacks reports whether other has changes of a group that s lacks.
func (s *Survivor) lacks(other *Survivor, shard uint64) bool {
	return s.open.progress(shard).lacks(other.open.progress(shard))
}

// compare compares each group of s with the directory that is furthest ahead in that group.
func (s *Survivor) compare(all []*Survivor) error {
	s.MetaBehind = slices.ContainsFunc(all, func(other *Survivor) bool { return s.lacks(other, groupid.MetaShard) })
	if slices.ContainsFunc(all, func(other *Survivor) bool { return s.open.isOlderCopy(other.open) }) {
		s.Damage.Faults = append(s.Damage.Faults, "it is an older copy of the member's directory, which the cluster rejects")
		s.Damage.Missing = append(s.Damage.Missing, "the changes since the copy was made")
	}
	for _, other := range all {
		for _, g := range other.open.groups[len(other.Indexes):] {
			if s.lacks(other, g.Shard) && !slices.Contains(s.AddedBehind, g.Name()) {
				s.AddedBehind = append(s.AddedBehind, g.Name())
			}
		}
	}
	for g := range s.Indexes {
		shard := s.open.groups[g].Shard
		if err := errors.Join(s.findMissing(g, furthest(all, shard)), s.findUndecided(g, firstUndecided(all, shard))); err != nil {
			return fmt.Errorf("group %d: %w", g, err)
		}
	}
	if err := s.compareV3(all); err != nil {
		return fmt.Errorf("group %s: %w", groupid.V3Kind, err)
	}
	return nil
}

// findMissing counts the events of a group that best has and s lacks.
func (s *Survivor) findMissing(group int, best *Survivor) error {
	q := store.HistoryQuery{
		From: s.open.sharedIndex(s.open.groups[group], best.open) + 1, To: best.Indexes[group],
		Scope: store.Scope{Recursive: true, Hidden: true}, Events: 1024, Bytes: 1 << 20,
	}
	for q.From <= q.To {
		events, next, err := best.open.stores[group].ReadHistory(q)
		if cleared := new(store.Error); errors.As(err, &cleared) && cleared.Code == store.CodeEventIndexCleared {
			s.Missing.Count += (q.To-q.From)/uint64(len(s.Indexes)) + 1
			s.Missing.Estimate = true
			return nil
		}
		if err != nil {
			return err
		}
		for _, e := range events {
			s.Missing.add(e.Node.Key.String())
		}
		q.From = next
	}
	return nil
}

// findUndecided counts the writes in a group's log from the given raft index on.
func (s *Survivor) findUndecided(group int, from uint64) error {
	seen := map[[3]uint64]bool{} // a proposal that was sent again is in the log twice
	log := s.open.groups[group].log
	return log.Scan(from, log.Last, func(_ uint64, data []byte) error {
		commands, err := v2groups.DecodeEntry(data)
		if err != nil {
			return err
		}
		for _, c := range commands {
			if id := [3]uint64{c.Origin, c.Boot, c.Seq}; !seen[id] {
				seen[id] = true
				s.Undecided.addCommand(&c)
			}
		}
		return nil
	})
}

func (c *Changes) addCommand(cmd *store.Command) {
	switch cmd.Op {
	case store.OpAdvance, store.OpTick, store.OpCheck, store.OpCheckDir:
	case store.OpBatch:
		for i := range cmd.Batch {
			c.addCommand(&cmd.Batch[i])
		}
	default:
		c.add(cmd.Key.String())
	}
}
