package client

import (
	"context"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/openapi/client/api"
)

// GetOptions are the options of a read. Nil means the zero value.
type GetOptions struct {
	Recursive bool // list all below a directory, not only its children
	Sorted    bool // needed for etcd; witan always sorts
	Quorum    bool // see every write that was acknowledged before

	// The rest is witan only.

	MinIndex uint64 // wait until the member has seen this index
	AtIndex  uint64 // read the state right after this index
	Limit    int    // at most so many nodes, up to 10,000
	MaxBytes int    // end a page at about this size
	After    string // begin after this key
	Depth    int    // with Recursive: so many levels
	KeysOnly bool   // leave out the values
	Hidden   bool   // also list keys that begin with "_"
	Base64   bool   // has no effect: witan always returns the exact bytes of a value

	// AtTime reads the state at this time, in place of AtIndex. Response.Index is the index that the member chose.
	// A time before the history is [ErrHistoryCleared].
	AtTime time.Time

	// Unknown, if not nil, allows a listing of the past that is incomplete, in place of [ErrHistoryCleared].
	// The keys at or below which nodes may be missing are added to it. The listed nodes are right.
	Unknown *[]string
	// Causes, if it is set beside Unknown, learns why each of those keys is unknown.
	Causes *Causes
}

func (o GetOptions) params() *api.GetKeyParams {
	return &api.GetKeyParams{
		Recursive: optional(o.Recursive),
		Sorted:    optional(o.Sorted),
		Quorum:    optional(o.Quorum),
		MinIndex:  optionalIndex(o.MinIndex),
		AtIndex:   optionalIndex(o.AtIndex),
		AtTime:    optionalTime(o.AtTime),
		Limit:     optional(o.Limit),
		MaxBytes:  optional(o.MaxBytes),
		After:     optional(o.After),
		Depth:     optional(o.Depth),
		KeysOnly:  optional(o.KeysOnly),
		Hidden:    optional(o.Hidden),
	}
}

// SetOptions are the options and conditions of a write. Nil means the zero value.
type SetOptions struct {
	TTL       time.Duration // rounded up to seconds; 0 makes the key permanent
	Dir       bool          // write a directory; the value is not used
	Refresh   bool          // set only the TTL and notify no watcher; the value must be empty
	PrevExist *bool         // the key must exist, new(true), or must not, new(false)
	PrevIndex uint64        // if not 0, the key must have this ModifiedIndex
	PrevValue string        // if not empty, the key must have this value
}

// DeleteOptions are the options and conditions of a delete. Nil means the zero value.
type DeleteOptions struct {
	Dir       bool   // allow an empty directory
	Recursive bool   // allow a directory with all below it
	PrevIndex uint64 // if not 0, the key must have this ModifiedIndex
	PrevValue string // if not empty, the key must have this value
}

// CleanKey returns a key as the server shows it: "a//b/" is "/a/b", and "" is
// "/". All methods do this to their keys; no character needs escaping. It also resolves
// "." and "..", but the methods that write or delete reject a key with such a segment.
func CleanKey(key string) string { return path.Clean("/" + key) }

// keyParam returns a key as the document wants it, without the first slash. A
// final slash stays: the pattern /a/* of a role matches /a/ but not /a.
func keyParam(key string) string {
	param := CleanKey(key)[1:]
	if param != "" && strings.HasSuffix(key, "/") {
		param += "/"
	}
	return param
}

// Get reads a key or lists a directory. For large directories use [Client.List].
// Values are exact, also if they are not UTF-8, unless the server is etcd.
func (c *Client) Get(ctx context.Context, key string, opts *GetOptions) (*Response, error) {
	o := orZero(opts)
	p := o.params()
	p.Encoding = new(api.GetKeyParamsEncodingBase64) // JSON would replace the bytes that are not UTF-8
	var e Event
	h, err := c.read(ctx, o.allowPartial(generated(api.NewGetKeyRequest(anyEndpoint, keyParam(key), p))), &e)
	r, err := newResponse(e, h, err)
	o.noteUnknown(orZero(r).Header)
	// etcd ignores AtIndex, and responds with the present.
	if o.AtIndex > 0 && (IsMissing(err) || err == nil && r.Index != o.AtIndex) {
		if err := c.requireWitan(ctx, "reading at an index"); err != nil {
			return nil, err
		}
	}
	return r, err
}

// Set writes a key, and creates the directories above it. A condition that is
// not met gives [ErrCompareFailed], [ErrKeyExists] or [ErrKeyNotFound].
func (c *Client) Set(ctx context.Context, key, value string, opts *SetOptions) (*Response, error) {
	if err := v2key.CheckWrite(key); err != nil {
		return nil, err
	}
	o := orZero(opts)
	query := &api.SetKeyParams{Dir: optional(o.Dir), PrevExist: o.PrevExist, PrevIndex: optionalIndex(o.PrevIndex), PrevValue: optional(o.PrevValue)}
	form := api.SetKeyFormdataRequestBody{Value: when(!o.Dir, value), TTL: optional(seconds(o.TTL)), Refresh: optional(o.Refresh)}
	return c.keyCall(ctx, generated(api.NewSetKeyRequestWithFormdataBody(anyEndpoint, keyParam(key), query, form)))
}

// CreateInOrder creates a key in dir whose name sorts after those created
// there before. A ttl of 0 makes it permanent.
func (c *Client) CreateInOrder(ctx context.Context, dir, value string, ttl time.Duration) (*Response, error) {
	if err := v2key.CheckWrite(dir); err != nil {
		return nil, err
	}
	form := api.CreateInOrderFormdataRequestBody{Value: &value, TTL: optional(seconds(ttl))}
	return c.keyCall(ctx, generated(api.NewCreateInOrderRequestWithFormdataBody(anyEndpoint, keyParam(dir), nil, form)))
}

// Delete removes a key or a directory.
func (c *Client) Delete(ctx context.Context, key string, opts *DeleteOptions) (*Response, error) {
	if err := v2key.CheckWrite(key); err != nil {
		return nil, err
	}
	o := orZero(opts)
	return c.keyCall(ctx, generated(api.NewDeleteKeyRequest(anyEndpoint, keyParam(key), &api.DeleteKeyParams{
		Dir: optional(o.Dir), Recursive: optional(o.Recursive), PrevIndex: optionalIndex(o.PrevIndex), PrevValue: optional(o.PrevValue),
	})))
}

func (c *Client) keyCall(ctx context.Context, req request) (*Response, error) {
	var e Event
	h, err := c.call(ctx, req, &e)
	return newResponse(e, h, err)
}

// newResponse turns the result of a call for one key into a Response.
func newResponse(e Event, h http.Header, err error) (*Response, error) {
	if err != nil {
		return nil, err
	}
	if e.Node == nil {
		return nil, errNoNode
	}
	return &Response{Event: e, Index: indexOf(h), After: cursorOf(h), Header: h}, decodeValues(e.Node, e.PrevNode)
}

// seconds rounds away from 0, so that no TTL becomes "permanent".
func seconds(d time.Duration) int64 {
	if d < 0 {
		return -1 // the server rejects it
	}
	return int64((d + time.Second - 1) / time.Second)
}

func orZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
