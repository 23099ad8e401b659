// Package mirror has the commands that copy keys from one cluster to another: mirror, migrate and
// etcdctl's make-mirror (docs/migrate.md).
//
// A copy compares both sides and writes the differences. To follow, it then applies the source's events in
// order, from the index or revision of that comparison on. Whenever the events are not enough, because the
// history is gone or the destination does not fit them, it compares again. What makes no event is polled:
// the refresh of a TTL, and the grant, renewal and end of a lease.
//
// A job has what all copies share: the state, the retries, the feed of events and the reports. It runs one of
// two copiers. A mirror reads a tree of v2, and writes to another (side) or to v3's keys (flattened). A
// v3copy reads and writes v3's keys, in pages.
package mirror
