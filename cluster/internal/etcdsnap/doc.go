// Package etcdsnap reads and writes snapshots of etcd 3.4 to 3.7. It also reads a copy of a member's member/snap/db.
//
// Such a file is a database of bbolt. A snapshot has the SHA-256 of that at its end. These buckets matter:
//
//	key         revision → mvccpb.KeyValue, for every change since the last compaction
//	meta        the revisions of the last compaction, and from 3.6 on the version of the storage
//	lease       id → id, TTL, and the seconds that were left at the last checkpoint
//	auth        whether auth is enabled
//	authUsers   name → authpb.User
//	authRoles   name → authpb.Role
//	witan       only in a file from Writer: a stream of the caller's, in pieces
//
// The keys of etcd's v2 API are not in it.
//
// A file that is read is never changed. Memory grows with the number of leases and users, which a member holds
// in memory too, but not with the keys: they are sorted in temporary files. Those have no names, so not even a
// crash leaves one behind.
package etcdsnap
