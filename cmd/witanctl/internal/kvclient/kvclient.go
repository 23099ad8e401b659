// Package kvclient is what the commands for many keys need of a cluster, whichever API has the keys:
// Client, with one adapter for v2's tree and one for v3's keys.
//
// An index here is v2's index or v3's revision. treefile.Layout says which keys a root stands for.
package kvclient

import (
	"context"
	"errors"
	"iter"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// Client is the keys of one API. It is safe for concurrent use. Keys and roots must be as Layout.Key returns them.
type Client interface {
	Layout() treefile.Layout
	Close() error
	cli.IndexFinder

	// ClusterID returns the id of the cluster, or "" if the endpoint does not tell it.
	ClusterID(ctx context.Context) (string, error)
	// Get returns one node as it is now, or nil.
	Get(ctx context.Context, key string) (*treefile.Node, error)
	// Walk visits the nodes at and below root as they are at one index, in bounded memory. It returns
	// that index, also with an error for which IsMissing is true.
	Walk(ctx context.Context, root string, o WalkOptions, visit func(treefile.Node) error) (index uint64, _ error)
	// Outline returns root with the levels below it. In v3 a root may be there twice, as a key and as a directory.
	Outline(ctx context.Context, root string, o OutlineOptions) ([]*Entry, error)
	// Search yields the nodes at and below o.Prefix whose key or value has text.
	Search(ctx context.Context, text string, o client.SearchOptions) iter.Seq2[*Entry, error]
	// History yields the retained versions of a key, newest first. In v3 their times take a request each.
	History(ctx context.Context, key string, withTimes bool) iter.Seq2[Version, error]
	// HistoryStart returns how far back History is complete, or nil if the server does not tell.
	HistoryStart(ctx context.Context, key string) (*client.HistoryStart, error)
	// Changes returns the newest o.Limit changes at and below root, or all for 0. Next is not 0 if there may be more.
	Changes(ctx context.Context, root string, o client.ChangesOptions) (*client.ChangePage, error)
	// AwaitChange returns nil when what Walk has read at index may be out of date. It fails when no
	// endpoint responds, so that the user hears of it.
	AwaitChange(ctx context.Context, root string, index uint64) error
	// Scratch makes room for keys below dir that expire after ttl, unless they are removed before.
	Scratch(ctx context.Context, dir string, ttl time.Duration) (Scratch, error)

	writer
	undoReader
}

// WalkOptions are the options of Client.Walk.
type WalkOptions struct {
	At      uint64 // read the state right after this index; 0 for now
	Reached bool   // a response has shown At, so a member that lags waits for it
	Hidden  bool   // also v2's keys that begin with an underscore
	OrKey   bool   // v2: if root is no directory, the user need not be allowed to read below it
	Whole   bool   // v3: fail if the user may read only the key root, or only the keys below it
	TTLs    bool   // also how long leases have left, which takes a request for each

	// MarkContenders is for TTLs. A key whose lease has ended has a TTL of 1 and no lease, so that it can be written. With
	// this option a contender keeps the lease, by which it is recognized.
	MarkContenders bool

	Unknown *[]string // see client.GetOptions
	Causes  *client.Causes
}

// OutlineOptions are the options of Client.Outline.
type OutlineOptions struct {
	At               uint64
	MinIndex         uint64 // v2: a member that lags waits for this index
	Depth            int    // 0 for all levels
	Hidden, KeysOnly bool
	Unknown          *[]string // see client.GetOptions
}

// Entry is a node for showing it.
type Entry struct {
	*client.Node
	Children []*Entry
	JSON     any // what -o json prints for it and its children
}

// Version is one change of a key.
type Version struct {
	Index         uint64
	Action, Value string
	Dir           bool         // v2: the key was a directory
	Time          *time.Time   // if known
	User          string       // v2, if known
	Number, Lease int64        // v3: the number of puts since the key's creation
	Replaced      *client.Node // v2: the version before it, if there was one
	JSON          any          // what -o json prints for it
}

// Scratch is a set of keys for a benchmark.
type Scratch interface {
	// Key creates a key with a value.
	Key(ctx context.Context, name, value string) (ScratchKey, error)
	// Remove removes all keys.
	Remove(ctx context.Context) error
}

// ScratchKey is the requests on one key of a Scratch. They do as little as they can beside the request.
type ScratchKey struct {
	Put func(context.Context) error // writes the same value again
	Get func(ctx context.Context, quorum bool) error
	// Watch yields nil for each Put since the key's creation. It fails when the stream breaks.
	Watch func(context.Context) iter.Seq[error]
}

// Open connects to the keys of the API that the global flags choose.
func Open(ctx context.Context, app *cli.App) (Client, error) {
	if app.V3() {
		c, err := app.V3Client(ctx)
		if err != nil {
			return nil, err
		}
		return V3(c, app.Connection.BulkTimeout(), app.Warnf), nil
	}
	c, err := app.BulkClient(ctx)
	if err != nil {
		return nil, err
	}
	return V2(c), nil
}

// IsMissing reports whether err says that there is nothing at a root.
func IsMissing(err error) bool { return client.IsMissing(err) || errors.Is(err, errMissing) }

// IsDenied reports whether err says that the user's roles do not allow a request.
func IsDenied(err error) bool {
	return errors.Is(err, client.ErrUnauthorized) || cli.V3Code(err) == codes.PermissionDenied
}

// IsFuture reports whether err says that the cluster has not reached an index.
func IsFuture(err error) bool {
	return errors.Is(err, client.ErrInvalidIndex) || errors.Is(err, rpctypes.ErrFutureRev)
}

// IsCompacted reports whether err says that an index or a time is before the history.
func IsCompacted(err error) bool {
	return errors.Is(err, client.ErrHistoryCleared) || cli.V3Code(err) == codes.OutOfRange && !IsFuture(err)
}

// IsTemporary reports whether the same request may succeed later.
func IsTemporary(err error) bool {
	code := cli.V3Code(err)
	return client.IsTemporary(err) || errors.Is(err, context.DeadlineExceeded) || code == codes.Unavailable || code == codes.DeadlineExceeded
}
