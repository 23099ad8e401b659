package mirror

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"sync/atomic"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
)

// The size of a fingerprint. It has several keys, because a heartbeat can look the same in two histories.
const (
	fingerprintKeys     = 16
	fingerprintKeyBytes = 1024
)

var errOtherHistory = errors.New("the source contradicts the fingerprint")

// fingerprint tells the source from a disk snapshot of it, which has the same cluster id and founding, and reuses its
// indexes. It holds only facts about the source's past, so neither its age nor a write at the destination makes it wrong.
type fingerprint struct {
	Versions []version `json:"versions"` // of the keys that changed last, oldest first
	// Versions has every key whose last change is above After and at most UpTo.
	After uint64 `json:"after"`
	UpTo  uint64 `json:"upTo"`
}

// version is the change of a key at an index.
type version struct {
	Key     []byte `json:"key"`
	Index   uint64 `json:"index"`
	Sum     uint16 `json:"sum"` // too short to give the value away
	Removed bool   `json:"removed,omitempty"`
	// Existed is an index at which a removed key was there, or 0. Its absence alone fits any history.
	Existed uint64 `json:"existed,omitempty"`
}

func checksum(n *node) uint16 { return uint16(crc32.ChecksumIEEE([]byte(n.value))) }

// isVersioned reports whether a fingerprint covers a node. In v2, directories appear and TTLs are refreshed without an event.
func isVersioned(n *node) bool { return !n.dir && !n.expires() && len(n.key) <= fingerprintKeyBytes }

// contradicts reports whether a node, read at the index of v or later, shows that v has never happened.
func (v version) contradicts(n *node) bool {
	return n != nil && !n.root && (n.modified < v.Index || n.modified == v.Index && (v.Removed || checksum(n) != v.Sum))
}

func (f *fingerprint) find(key string) int {
	return slices.IndexFunc(f.Versions, func(v version) bool { return string(v.Key) == key })
}

// add records that a key became n at an index, or was removed if n is nil.
func (f *fingerprint) add(key string, index uint64, n *node) {
	if index < f.After || !isVersioned(cmp.Or(n, &node{key: key})) {
		return
	}
	v := version{Key: []byte(key), Index: index, Removed: n == nil}
	if n != nil {
		v.Sum = checksum(n)
	}
	if i := f.find(key); i >= 0 {
		if f.Versions[i].Index > index {
			return
		}
		if was := f.Versions[i]; v.Removed && !was.Removed {
			v.Existed = was.Index
		}
		f.Versions = slices.Delete(f.Versions, i, i+1)
	}
	i, _ := slices.BinarySearchFunc(f.Versions, index, func(v version, index uint64) int { return cmp.Compare(v.Index, index) })
	if f.Versions = slices.Insert(f.Versions, i, v); len(f.Versions) > fingerprintKeys {
		f.After = max(f.After, f.Versions[0].Index)
		f.Versions = slices.Delete(f.Versions, 0, 1)
	}
}

// addEvents records the next events of a feed that began after start.
func (f *fingerprint) addEvents(start uint64, events []event) {
	for _, e := range events {
		if e.index <= f.UpTo {
			continue
		}
		if f.UpTo < start { // the fingerprint was saved earlier than the state
			f.After = max(f.After, start)
		}
		for _, c := range e.changes {
			f.add(c.key, e.index, c.node)
		}
		f.UpTo = e.index
	}
}

// contradicts reports whether a node that the source has now is of another history.
func (f *fingerprint) contradicts(n *node) bool {
	if i := f.find(n.key); i >= 0 && n.modified <= f.Versions[i].Index {
		return f.Versions[i].contradicts(n)
	}
	return isVersioned(n) && f.After < n.modified && n.modified <= f.UpTo
}

// checkFingerprint returns errOtherHistory if the source was set back. It reads each version at its index. If the
// newest is a removal or has left the history, and a comparison of all keys is about to overwrite the destination, it
// checks those keys.
func (c *copier) checkFingerprint(ctx context.Context) error {
	var reached atomic.Bool
	versions := c.fingerprint.Versions
	err := inParallel(versions, func(v version) error {
		if v.Existed > 0 {
			if n, err := c.ends.lookUpSource(ctx, string(v.Key), v.Existed); n == nil && err == nil {
				return errOtherHistory
			}
		}
		n, err := c.ends.lookUpSource(ctx, string(v.Key), v.Index)
		switch {
		case isGap(err), kvclient.IsFuture(err):
			n, err = c.ends.lookUpSource(ctx, string(v.Key), 0)
		case err != nil:
		case n == nil && !v.Removed:
			return errOtherHistory
		case !v.Removed && v.Index == versions[len(versions)-1].Index:
			reached.Store(true)
		}
		if v.contradicts(n) {
			return errOtherHistory
		}
		if isDenied(err) { // a role such as /app/* does not cover /app
			return nil
		}
		return err
	})
	if err != nil || reached.Load() || c.fingerprint.UpTo == 0 || c.follow && c.state.Index > 0 {
		return err
	}
	for {
		s, err := c.ends.read(ctx, 0)
		if err != nil {
			return err
		}
		_, err = s.merge(func(p pair) error {
			if p.want != nil && p.kind != "" && c.fingerprint.contradicts(p.want) {
				return errOtherHistory
			}
			return nil
		})
		if !isGap(err) {
			return err
		}
	}
}
