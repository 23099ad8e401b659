package coord

import (
	"context"
	"strings"
	"time"
)

// Keys is the v2 tree as the rules see it. Keys are clean paths. Its errors reach the caller of a
// rule unchanged, so only Explain knows what they mean.
type Keys interface {
	// Get reads a key, or a directory with its children in the order of their names. A missing key is no error.
	Get(ctx context.Context, key string, r Read) (Page, error)
	// Do applies all operations or none, and returns the node of each that is not a check. A single
	// operation needs no batch, so it also works with etcd.
	Do(ctx context.Context, ops ...Op) ([]Node, error)
	// Await returns nil when something at or below key has changed after index, or may have.
	Await(ctx context.Context, key string, index uint64) error
	// Changes returns at most limit changes at and below dir after an index, and the index up to
	// which it has looked. If there is none, it waits for at most wait.
	Changes(ctx context.Context, dir string, after uint64, limit int, wait time.Duration) ([]Change, uint64, error)
	// Explain says what an error of the other methods means.
	Explain(err error) Cause
}

// Node is a key or a directory.
type Node struct {
	Key, Value        string
	Created, Modified uint64
	TTL               int64 // seconds left, if it Expires
	Dir, Expires      bool
}

// Name returns the last part of the key.
func (n Node) Name() string { return nameOf(n.Key) }

func nameOf(key string) string { return key[strings.LastIndexByte(key, '/')+1:] }

// child returns the key of a name, or of several that are joined by slashes, in dir.
func child(dir, name string) string { return strings.TrimSuffix(dir, "/") + "/" + name }

// isIn reports whether key stands directly in dir.
func isIn(dir, key string) bool { return key[:max(strings.LastIndexByte(key, '/'), 0)] == dir }

// Read selects what Get returns of a directory. etcd ignores all of it.
type Read struct {
	After    string // the name after which to begin
	Limit    int    // 0 means all
	MaxBytes int    // with Limit: the page ends at about this size
	KeysOnly bool

	// Stale lets a member read its own copy, which has all that the request has created, removed or
	// read before. Other reads see every write that was acknowledged.
	Stale bool
}

// Page is the result of a read.
type Page struct {
	Node     Node
	Found    bool
	Children []Node // without hidden keys
	After    string // Read.After for the next page, or "" on the last
	Index    uint64
}

// Change is an event. The node of a removal has only its key and indexes.
type Change struct {
	Node
	IsNew, Removed bool // IsNew: by a create
	LongValue      bool // the value is left out
}

// Kind is what an operation does.
type Kind uint8

// The kinds of operation.
const (
	Check  Kind = iota + 1
	Set         // whether the key exists or not
	Create      // only if it does not exist
	Append      // creates an in-order key in the directory Key
	Update      // only if it exists
	Delete
)

// Op is a write or a check.
type Op struct {
	Kind       Kind
	Key, Value string
	TTL        time.Duration // 0 makes the key permanent
	Refresh    bool          // Update: keep the value, and notify no watcher
	Recursive  bool          // Delete, in a batch: a directory with all that is in it

	// The conditions of Check, Update and Delete.
	PrevValue *string // only a Check compares with ""
	PrevIndex uint64
	Absent    bool // Check
}

// Seconds returns a TTL as the store keeps it. It rounds up, so that no TTL becomes "permanent".
func Seconds(ttl time.Duration) int64 { return int64((ttl + time.Second - 1) / time.Second) }

// Reason is why a call of Keys has failed, as far as the rules care.
type Reason uint8

// The reasons.
const (
	Other    Reason = iota // also of no error
	Missing                // the key does not exist
	Changed                // a comparison has failed
	Exists                 // the key was to be new
	Cleared                // the history does not reach back so far
	Denied                 // the caller lacks a permission
	TooLarge               // for a batch
)

// Cause is what an error of Keys means.
type Cause struct {
	Reason    Reason
	Op        int  // the operation that has failed
	Temporary bool // the same call may succeed later
	Unknown   bool // a write may have been applied, or may still be
}

// Gone reports whether the key is missing or is somebody else's.
func (c Cause) Gone() bool { return c.Reason == Missing || c.Reason == Changed }

// conflict reports whether the keys were not as the operations expected.
func (c Cause) conflict() bool { return c.Gone() || c.Reason == Exists }
