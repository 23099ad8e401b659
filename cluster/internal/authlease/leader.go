package authlease

import (
	"context"
	"encoding/binary"
	"errors"
	"time"
)

// A member whose disk stalls completes no ReadIndex. It then asks the leader to do one in its place, and
// keeps its lease as long as the leader's tables are no newer than its own.

// The kinds of posts. The numbers are part of the peer protocol. Each post has three numbers of 64 bits.
const (
	postAsk     = 1 // the asker's boot count, when it asked by its own clock, 0
	postVersion = 2 // the first two again, and the version of the tables after a ReadIndex
	postBytes   = 1 + 3*8
)

func encodePost(kind byte, numbers ...uint64) []byte {
	b := []byte{kind}
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

// AskLeader keeps the lease alive while this member's own renewals are late, until ctx ends.
func (l *Lease) AskLeader(ctx context.Context) {
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		now := time.Since(l.epoch)
		late := time.Duration(l.end.Load())-now < duration-2*renewInterval
		if leader, _, _ := l.meta.Leader(); late && leader != 0 && leader != l.self && l.state.Auth().Enabled() {
			l.meta.Post(leader, l.meta.Shard, encodePost(postAsk, l.boots, uint64(now), 0))
		}
	}
}

// Receive handles a post of another member's Lease without blocking.
func (l *Lease) Receive(member uint64, post []byte) error {
	if len(post) != postBytes || post[0] != postAsk && post[0] != postVersion {
		return errors.New("cluster: a member has posted a malformed message about users and roles")
	}
	boots, asked, version := binary.BigEndian.Uint64(post[1:]), binary.BigEndian.Uint64(post[9:]), binary.BigEndian.Uint64(post[17:])
	if post[0] == postAsk {
		go func() {
			if t, err := l.Renew(context.Background()); err == nil {
				l.meta.Post(member, l.meta.Shard, encodePost(postVersion, boots, asked, t.Version()))
			}
		}()
	} else if boots == l.boots && asked <= uint64(time.Since(l.epoch)) && version <= l.state.Auth().Version() {
		l.extend(time.Duration(asked))
		if _, current := l.Local(); !current {
			return nil // the answer took too long
		}
		l.extensions.Range(func(cancel, _ any) bool {
			(*cancel.(*context.CancelFunc))()
			return true
		})
	}
	return nil
}
