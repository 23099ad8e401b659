// Package mirror has the commands that copy keys from one cluster to another: mirror, migrate and
// etcdctl's make-mirror (docs/migrate.md).
//
// A copier merges the sorted keys of both sides and writes the differences. To follow, it then applies the source's
// events in order, from the index or revision of that comparison on. Whenever the events are not enough, because
// the history is gone or the destination does not fit them, it compares again. If the source has begun another
// history, it first checks that this undoes no change at the destination (setback.go).
//
// No source tells of a rolled-back disk, and etcd does not tell of a recovery. So the state names the 16 keys that
// changed last, and the copier checks their versions whenever it connects. A copier that was behind may stop although
// nothing was lost. Once the source has passed its old index, the check can miss a loss in three cases:
//   - The source's history no longer has those versions, and clients have written the same keys again.
//     etcd's v2 has no such history.
//   - The last lost changes were deletes of older keys, or all concerned v2's directories or keys with a TTL.
//   - All lost changes are from the last second before the copier was killed.
//
// Its ends read and write, and poll what makes no event: the refresh of a TTL, and the grant, renewal and end of a
// lease. v2ends read a whole tree, and write to another (v2side) or to v3's keys (v3tree). v3ends read and
// write v3's keys in pages.
//
// migrate adds a verdict: what a switch would lose or change. A survey finds the part of it that lies outside the copy.
// After a safe verdict, it protects the writes of clients that have switched (switched.go).
//
// Keys are relative to the prefix of their side, unless a comment says otherwise. In a tree, "/" is the prefix itself.
package mirror
