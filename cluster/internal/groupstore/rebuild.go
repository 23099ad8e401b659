package groupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

const (
	fetchTimeout = 20 * time.Second // for all attempts to begin the transfer of one store
	fetchPause   = 500 * time.Millisecond
	stallTimeout = 20 * time.Second // for the next bytes of a transfer
)

var (
	errNoPeers   = errors.New("cluster: no other member is known")
	errNoneReady = errors.New("cluster: none was ready in time")
	errSilent    = errors.New("it has sent nothing for too long")
)

// Transport asks another member for its store. *peer.Transport implements it.
type Transport interface {
	// FetchStore returns a snapshot of the store. Reading it fails once ctx has ended.
	FetchStore(ctx context.Context, peerURL string, group int) (io.ReadCloser, error)
}

// Peers are the members from which a store can be fetched.
type Peers struct {
	Transport Transport
	URLs      []string // peer URLs, tried in order
}

// OpenOrRebuild opens a store with open, which is like store.Open. It quarantines a damaged store and
// fetches another member's. If no member supplies one, it returns an empty store, which the raft log
// can fill if it still has its first entry. After a rebuild it changes and saves c.Identity.
//
// The raft log is not touched, so the member keeps its votes and entries. The fetched store may be
// ahead of that log. This is safe because it holds only committed entries: the leader sends them
// again, and the replica skips them.
func OpenOrRebuild[S Store](ctx context.Context, c *Config, r datadir.Replica, from Peers, open func(store.Options) (S, error)) (S, error) {
	var none S
	st, err := open(c.Existing(r))
	if err == nil {
		if err := c.bypassSnapshot(ctx, r, from, st); err != nil {
			return none, errors.Join(err, st.Close())
		}
		if c.ReplaceOutdated {
			return replaceOutdated(ctx, c, r, from, st, open)
		}
	}
	if !errors.Is(err, store.ErrDamaged) || !r.Started {
		return st, err
	}
	if len(from.URLs) == 0 && raftlog.Compacted(c.DataDir, r.Shard, c.Identity.MemberID) {
		return none, fmt.Errorf("%w; no other member is there to rebuild it from, and the log does not go back to the beginning: "+
			"it is left as it is; check the disk, then %s", err, datadir.SalvageAdvice)
	}
	o := c.Options(r.Entry)
	log := c.Logger.With().Str("component", "cluster").Any("group", r.Label()).Logger()
	log.Error().Err(err).Str("kept", o.Dir+".damaged").Msg("the store of a group is damaged; it is set aside and rebuilt")
	if err := store.Quarantine(o.Dir); err != nil {
		return none, err
	}
	return rebuild(ctx, c, r, from, open)
}

// rebuild opens the empty store that store.Quarantine has left, and fills it from another member.
func rebuild[S Store](ctx context.Context, c *Config, r datadir.Replica, from Peers, open func(store.Options) (S, error)) (S, error) {
	var none S
	o := c.Options(r.Entry)
	o.MustExist, o.Rebuild = true, true
	st, err := open(o)
	if err != nil {
		return none, err
	}
	if err := c.fetch(ctx, r, from, st); err != nil {
		return none, errors.Join(err, st.Close())
	}
	return st, nil
}

// fetch fills st from another member, and records that in the identity. It is no error if no member
// supplies its store.
func (c *Config) fetch(ctx context.Context, r datadir.Replica, from Peers, st Store) error {
	log := c.Logger.With().Str("component", "cluster").Any("group", r.Label()).Logger()
	begin := time.Now()
	if err := from.fetch(ctx, r.Number(), st); err != nil {
		log.Warn().Err(err).Msg("no other member gives the store of a group; its log is tried")
		return nil // CheckLog decides whether the log is enough
	}
	if c.Identity.Rebuilt == nil {
		c.Identity.Rebuilt = map[int]uint64{}
	}
	c.Identity.Rebuilt[r.Number()] = st.Applied()
	if err := c.Identity.Save(c.DataDir); err != nil {
		return err
	}
	log.Info().Uint64("raftIndex", st.Applied()).Dur("took", time.Since(begin)).Msg("the store of a group was rebuilt from another member's")
	return nil
}

// fetch fills st from the first member that supplies its store. It retries until fetchTimeout,
// except with members that have rejected or whose store is too large. A transfer that has begun by then may take any time.
func (p Peers) fetch(ctx context.Context, group int, st Store) error {
	deadline := time.Now().Add(fetchTimeout)
	retrying, cancel := context.WithDeadlineCause(ctx, deadline, errNoneReady)
	defer cancel()
	urls := slices.Clone(p.URLs)
	failure := errNoPeers
	for {
		for _, u := range slices.Clone(urls) {
			if retrying.Err() != nil {
				break
			}
			err := p.fetchFrom(ctx, deadline, u, group, st)
			if err == nil {
				return nil
			}
			if failure = fmt.Errorf("cluster: rebuild by way of %s: %w", u, err); errors.As(err, new(*peer.RefusedError)) || errors.Is(err, errNoRoom) {
				urls = slices.DeleteFunc(urls, func(other string) bool { return other == u })
			}
		}
		if len(urls) == 0 {
			return failure
		}
		select {
		case <-time.After(fetchPause):
		case <-retrying.Done():
			return errors.Join(failure, context.Cause(retrying))
		}
	}
}

// fetchFrom fills st from one member, which must respond by deadline and must not stall afterwards.
func (p Peers) fetchFrom(ctx context.Context, deadline time.Time, url string, group int, st Store) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	giveUp := time.AfterFunc(time.Until(deadline), func() { cancel(errSilent) })
	in, err := p.Transport.FetchStore(ctx, url, group)
	giveUp.Stop()
	if err != nil {
		return err
	}
	defer in.Close()
	if err := st.Restore(stallReader{in, giveUp}, ctx.Done()); err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	return nil
}

// stallReader fires a timer when one read has waited for stallTimeout. The time between reads is
// the local disk's, and does not count.
type stallReader struct {
	in    io.Reader
	timer *time.Timer
}

func (r stallReader) Read(b []byte) (int, error) {
	r.timer.Reset(stallTimeout)
	defer r.timer.Stop()
	return r.in.Read(b)
}
