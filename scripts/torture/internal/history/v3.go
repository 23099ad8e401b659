package history

import (
	"fmt"
	"time"
)

// KV is a key of the v3 API. A missing key has only Key, and a deletion only Key and Mod.
type KV struct {
	Key, Value           string // values written are unique in a run
	Create, Mod, Version int64
	Lease                int64
}

// Txn is one request to the KV service and its result. A get, put or delete is a Txn with one
// operation. Its keys are of one key set, the part of a key before its last slash.
type Txn struct {
	Client, Member int

	If      []KV     // the keys must be as here: missing, or with this value, or with this Mod if it is not 0
	Reads   []string // in both branches, before the writes
	Puts    []KV     // if If holds
	Deletes []string // likewise, after the puts
	Stale   bool     // a serializable read

	Call, Return time.Duration
	Outcome      Outcome
	Succeeded    bool
	Seen         []KV  // one for each of Reads
	Revision     int64 // of the header
	Err          string
}

// Writes reports whether the transaction may change something.
func (t *Txn) Writes() bool { return len(t.Puts)+len(t.Deletes) > 0 }

// String formats the transaction on one line.
func (t *Txn) String() string {
	end := "∞"
	if t.Return != Never {
		end = fmt.Sprintf("%.6fs", t.Return.Seconds())
	}
	return fmt.Sprintf("client %d member %d if %v get %v put %v delete %v stale=%v [%.6fs,%s] %s succeeded=%v seen=%v revision=%d %s",
		t.Client, t.Member, t.If, t.Reads, t.Puts, t.Deletes, t.Stale, t.Call.Seconds(), end, t.Outcome, t.Succeeded, t.Seen, t.Revision, t.Err)
}

// Change is an event of a v3 watch. Prev is the zero value if the event has no previous key.
type Change struct {
	KV
	Prev KV
}

// Deleted reports whether the event is a deletion.
func (c *Change) Deleted() bool { return c.Version == 0 }

// WatchResponse is one message of a v3 watch. Without changes it reports progress.
type WatchResponse struct {
	Member   int
	At       time.Duration
	Revision int64 // of the header
	Changes  []Change
}

// V3Watch is all that one watcher has received, over any number of streams.
type V3Watch struct {
	Name      string
	Prefix    string // of the keys that it watches
	From      int64  // its first revision
	Responses []WatchResponse
}

// V3Listing is all keys with a prefix at one revision.
type V3Listing struct {
	Member   int
	Prefix   string
	Revision int64
	KVs      []KV
}

// V3Lease is a lease as its only user saw it.
type V3Lease struct {
	ID  int64
	TTL time.Duration

	Granted  time.Duration // when the grant was answered
	Renewed  time.Duration // when the last acknowledged grant or keep-alive was sent
	Answered time.Duration // when the last one that was sent was answered, or Never
	Revoked  time.Duration // when a revocation was sent, or Never
	Missed   time.Duration // when a member first answered that it does not exist, or Never
}

// TimeLeft is one answer about the time to live of a lease that nobody renews.
type TimeLeft struct {
	Member  int
	At      time.Duration
	Seconds int64
}

// Compaction is an acknowledged compaction, and what the same member answered afterwards.
type Compaction struct {
	Member   int
	Revision int64

	ReadBelow  bool  // a read of the revision before it was served
	WatchBelow int64 // the compaction revision with which a watch from there was cancelled; 0 if it was not
	Refused    bool  // a read or a watch at the revision itself was rejected as compacted
}

// Revocation is a permission that was granted once and then taken away for good, and what its user got.
type Revocation struct {
	Prefix string // of the keys that it covers

	Granted time.Duration // when the grant was acknowledged
	Sent    time.Duration // when the revocation was first sent, or Never
	Revoked time.Duration // when it was acknowledged, or Never

	Attempts []Attempt
	Writes   map[string]time.Duration // by value: when another user's put under Prefix was sent
	Events   []WatchResponse          // of the user's watches of Prefix
}

// Attempt is a request that needs a permission, and that a member has served or denied.
type Attempt struct {
	Member       int
	Call, Return time.Duration
	Served       bool
}
