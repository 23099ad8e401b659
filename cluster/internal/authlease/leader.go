package authlease

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// A member that lags completes no ReadIndex. It then asks the leader to do one in its place, and keeps its
// lease as long as the leader's tables are no newer than its own. If they are, it fetches them, and uses that
// copy until its replica has caught up.

// The kinds of posts. The numbers are part of the peer protocol. The first two have three numbers of 64 bits.
const (
	postAsk     = 1 // the asker's boot count, when it asked by its own clock, 0
	postVersion = 2 // the first two again, and the version of the tables after a ReadIndex
	postFetch   = 3 // nothing
	postTables  = 4 // a membership.AuthTables as JSON
	postBytes   = 1 + 3*8
)

// fetchPause is the least time between two fetches, because the tables can have megabytes.
const fetchPause = time.Second

func encodePost(kind byte, numbers ...uint64) []byte {
	b := []byte{kind}
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

func decodePost(post []byte) (boots, asked, version uint64) {
	return binary.BigEndian.Uint64(post[1:]), binary.BigEndian.Uint64(post[9:]), binary.BigEndian.Uint64(post[17:])
}

// AskPeers keeps the lease alive while this member's own renewals are late, until ctx ends.
func (l *Lease) AskPeers(ctx context.Context) {
	var polls sync.WaitGroup
	defer polls.Wait()
	for {
		select {
		case <-beat.Next(renewInterval):
		case <-ctx.Done():
			return
		}
		now := time.Since(l.epoch)
		late := time.Duration(l.end.Load())-now < duration-2*renewInterval
		enabled := l.state.Auth().Enabled() || l.tables().Enabled()
		if !late || !enabled {
			continue
		}
		polls.Go(func() { l.pollVoters(ctx) })
		if leader, _, _ := l.meta.Leader(); leader != 0 && leader != l.self {
			l.meta.Post(leader, l.meta.Shard, encodePost(postAsk, l.boots, uint64(now), 0))
		}
	}
}

var errPost = errors.New("cluster: a member has posted a malformed message about users and roles")

// Receive handles a post of another member's Lease without blocking.
func (l *Lease) Receive(member uint64, post []byte) error {
	switch {
	case len(post) == postBytes && post[0] == postAsk:
		boots, asked, _ := decodePost(post)
		go func() {
			if t, err := l.Renew(context.Background()); err == nil {
				l.meta.Post(member, l.meta.Shard, encodePost(postVersion, boots, asked, t.Version()))
			}
		}()
	case len(post) == postBytes && post[0] == postVersion:
		l.receiveVersion(member, post)
	case len(post) == 1 && post[0] == postFetch:
		text, _ := json.Marshal(l.state.Auth()) // nothing in a table can fail to encode
		l.meta.PostBulk(member, l.meta.Shard, []byte{postTables}, text)
	case len(post) > 0 && post[0] == postTables:
		return l.receiveTables(post[1:])
	default:
		return errPost
	}
	return nil
}

// receiveVersion extends the lease, or asks for the tables if the leader's are newer.
func (l *Lease) receiveVersion(leader uint64, post []byte) {
	boots, asked, version := decodePost(post)
	now := time.Since(l.epoch)
	if boots != l.boots || asked > uint64(now) {
		return
	}
	if version > l.tables().Version() {
		if now-time.Duration(l.fetched.Load()) >= fetchPause {
			l.fetched.Store(int64(now))
			l.meta.Post(leader, l.meta.Shard, []byte{postFetch})
		}
		return
	}
	l.extend(time.Duration(asked))
}

// receiveTables puts another member's tables in force, if they are newer. That extends no lease.
func (l *Lease) receiveTables(text []byte) error {
	var t membership.AuthTables
	if err := strictjson.Decode(text, &t); err != nil || t.V2 == nil || t.V3 == nil {
		return errors.Join(errPost, err)
	}
	l.enforceMu.Lock()
	defer l.enforceMu.Unlock()
	if t.Version() > l.tables().Version() {
		l.copied.Store(&t)
		l.enforceLocked()
	}
	return nil
}

// tables returns the newest tables that this member knows. Invariant: they are committed, and their
// version never falls.
func (l *Lease) tables() membership.AuthTables {
	t := l.state.Auth()
	if copied := l.copied.Load(); copied != nil && copied.Version() > t.Version() {
		return *copied
	}
	return t
}
