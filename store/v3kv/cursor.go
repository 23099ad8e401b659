package v3kv

import "go.etcd.io/etcd/api/v3/mvccpb"

// Cursor is the key at which a walk stands. It is valid only during the call that gets it, but what its
// methods return may be kept.
type Cursor interface {
	Key() string
	// KeyValue returns the key with its revisions and its lease, but without its value.
	KeyValue() *mvccpb.KeyValue
	// Value reads the value.
	Value() ([]byte, error)
	// TTL returns the seconds that the key's lease has left now, or -1 if there is no such lease any more.
	TTL() (int64, error)
	// Skip leaves out the further keys that begin with the first n bytes of this one.
	Skip(n int)
}
