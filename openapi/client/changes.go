package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/v2key"
)

// ChangesOptions are the options of [Client.Changes].
type ChangesOptions struct {
	After  uint64 // continue with the changes that are older; see ChangePage.Next
	Index  uint64 // only the change whose indexes include this one
	Limit  int    // at most so many changes, up to 10,000; 0 means 100
	Values bool   // also the old and the new values
	All    bool   // all changes of busy keys, and not only the newest
	Quorum bool   // fail rather than return a page that is ChangePage.Stale
}

// ChangePage is one page of the changes at and below a key. It may be short or empty though Next is not 0.
type ChangePage struct {
	Changes   []*Change  `json:"changes"`             // newest first
	Next      uint64     `json:"next,omitempty"`      // ChangesOptions.After for the next page, or 0
	Since     uint64     `json:"since"`               // no later change is missing; 0 if none is missing at all
	SinceTime *time.Time `json:"sinceTime,omitempty"` // no later change is missing
	Busy      []string   `json:"busy,omitempty"`      // some of the keys whose changes only ChangesOptions.All lists
	Stale     bool       `json:"stale,omitempty"`     // the member could not catch up, so the newest changes may be missing
}

// Change is the net effect of one write or batch.
type Change struct {
	Index      uint64       `json:"index"` // its last; a read at this index sees all of it
	FirstIndex uint64       `json:"firstIndex"`
	Time       *time.Time   `json:"time,omitempty"`
	User       string       `json:"user,omitempty"`
	Keys       []ChangedKey `json:"keys"`
	Incomplete bool         `json:"incomplete,omitempty"` // it may have changed more keys
	Truncated  bool         `json:"truncated,omitempty"`  // it is incomplete only because it is too large to list

	// Expiring are the keys that Keys omits because they have a TTL. It is set only for a recent change that
	// was requested by its index.
	Expiring []string `json:"expiring,omitempty"`
}

// ChangedKey is what a [Change] did to one key.
type ChangedKey struct {
	Key    string    `json:"key"`
	Action string    `json:"action"`        // "add", "change" or "remove"
	Old    *KeyState `json:"old,omitempty"` // nil if it was added
	New    *KeyState `json:"new,omitempty"` // nil if it was removed
}

// KeyState is a key before or after a [Change].
type KeyState struct {
	Value   string `json:"value,omitempty"` // with ChangesOptions.Values
	Dir     bool   `json:"dir,omitempty"`
	Expires bool   `json:"expires,omitempty"`
	Unknown bool   `json:"unknown,omitempty"` // the version was forgotten or is not kept
}

// Changes returns a page of the changes at and below key, which need not exist any more. Expiring keys and writes
// of an equal value are left out. Witan only.
func (c *Client) Changes(ctx context.Context, key string, opts *ChangesOptions) (*ChangePage, error) {
	o, query := orZero(opts), url.Values{"encoding": {"base64"}}
	for name, value := range map[string]any{"after": o.After, "index": o.Index, "limit": o.Limit, "values": o.Values, "all": o.All, "quorum": o.Quorum} {
		if text := fmt.Sprint(value); text != "0" && text != "false" {
			query.Set(name, text)
		}
	}
	var page ChangePage
	if err := c.callWithKey(ctx, http.MethodGet, "/v2/changes", key, query, &page); err != nil {
		return nil, err
	}
	for _, change := range page.Changes {
		if err := decodeChangedKeys(change.Keys); err != nil {
			return nil, err
		}
	}
	return &page, nil
}

func decodeChangedKeys(keys []ChangedKey) error {
	for _, k := range keys {
		if err := errors.Join(k.Old.decode(), k.New.decode()); err != nil {
			return fmt.Errorf("a value of %s: %w", k.Key, err)
		}
	}
	return nil
}

func (s *KeyState) decode() error {
	if s == nil {
		return nil
	}
	value, err := base64.StdEncoding.DecodeString(s.Value)
	s.Value = string(value)
	return err
}

// ForgetOptions are the options of [Client.Forget].
type ForgetOptions struct {
	Recursive bool // also all keys below; without it, a directory is ErrNotFile
	Force     bool // also if the member knows no such key; the past of another member may reach further
}

// Forget ends the earlier values of a key on all members, for good. The present value stays. Watchers that are behind
// get [ErrHistoryCleared], whatever their key. It may be repeated, and needs root and cluster version 5.
// If the member knows no such key, now or earlier, the error is [ErrKeyNotFound]; with Force, known is false instead.
// Forget drops the event history, which may have been the last trace of a deleted or expired key. That key then needs Force.
func (c *Client) Forget(ctx context.Context, key string, opts *ForgetOptions) (known bool, _ error) {
	if err := v2key.CheckWrite(key); err != nil {
		return false, err
	}
	var result struct {
		Known bool `json:"known"`
	}
	o := orZero(opts)
	query := url.Values{"recursive": {strconv.FormatBool(o.Recursive)}, "force": {strconv.FormatBool(o.Force)}}
	err := c.callWithKey(ctx, http.MethodPost, "/v2/forget", key, query, &result)
	return result.Known, err
}

// callWithKey calls a route whose path ends with a key.
func (c *Client) callWithKey(ctx context.Context, method, route, key string, query url.Values, out any) error {
	target := url.URL{Path: route + CleanKey(key), RawQuery: query.Encode()}
	return c.Call(ctx, method, target.String(), nil, out)
}
