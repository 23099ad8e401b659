package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/witan-kv/witan/internal/v2key"
)

// UndoOptions are the options of [Client.Undo].
type UndoOptions struct {
	Through     uint64 // also revert the later changes up to this index, whoever made them
	DryRun      bool   // return the plan, and change nothing
	SkipChanged bool   // leave the keys that have changed since, instead of failing
	WithoutTTL  bool   // restore a deleted or expired directory that had a TTL as a permanent one
	DeleteAdded bool   // also delete the keys that would be UndoResult.Kept
	Partial     bool   // if some old values are lost, revert the other keys instead of failing
}

// UndoResult says what an undo has changed, or in a dry run what it would change.
type UndoResult struct {
	Changes  []ChangedKey `json:"changes"`            // empty if everything was reverted already
	Batches  int          `json:"batches"`            // if there were several, the undo was not atomic
	Complete bool         `json:"complete"`           // false if some part of the change is not reverted
	Warnings []string     `json:"warnings,omitempty"` // explanations for a person
	Notices  []UndoNotice `json:"notices,omitempty"`  // the same for a program

	Skipped  []string `json:"skipped"`  // keys that have changed since
	Expiring []string `json:"expiring"` // keys that had a TTL, or a directory with a TTL
	Unknown  []string `json:"unknown"`  // keys at or below which earlier values were forgotten or evicted
	Outside  []string `json:"outside"`  // some keys of the same change that are not below the given key
	Kept     []string `json:"kept"`     // added keys that stay, because they may be the only copy of a lost or moved value

	// These are an index, a range or a list, as "witanctl undo" takes them.
	UndoIndex  string `json:"undoIndex,omitempty"`  // the undo's own writes
	WholeIndex string `json:"wholeIndex,omitempty"` // the whole change, if only a part of it is below the given key
}

// UndoNotice is one warning of an undo.
type UndoNotice struct {
	Code string   `json:"code"` // such as "skipped" or "kept"; the API reference lists them
	Text string   `json:"text"`
	Keys []string `json:"keys"` // up to 1,000
}

// Undo reverts what the change with an index did at and below key, and keeps later changes. The key "/" reverts the
// whole change. [Client.Changes] lists the indexes. Witan only.
//
// The error is [ErrCompareFailed] if a key has changed since, if an old value is lost, or if the change has moved a
// value here from outside key. It is [ErrKeyNotFound] if there is no such change, and [ErrHistoryCleared] if it is too
// old. The call is safe to repeat, and then finishes an interrupted undo.
func (c *Client) Undo(ctx context.Context, key string, index uint64, opts *UndoOptions) (*UndoResult, error) {
	if err := v2key.CheckWrite(key); err != nil {
		return nil, err
	}
	if key == "" {
		return nil, errors.New(`the key is empty; give "/" to undo the whole change`)
	}
	o := orZero(opts)
	selection := fmt.Sprint(index)
	if o.Through != 0 {
		selection += fmt.Sprint("..", o.Through)
	}
	query := url.Values{
		"index":       {selection},
		"dryRun":      {strconv.FormatBool(o.DryRun)},
		"skipChanged": {strconv.FormatBool(o.SkipChanged)},
		"withoutTTL":  {strconv.FormatBool(o.WithoutTTL)},
		"deleteAdded": {strconv.FormatBool(o.DeleteAdded)},
		"partial":     {strconv.FormatBool(o.Partial)},
		"encoding":    {"base64"},
	}
	var result UndoResult
	if err := c.callWithKey(ctx, http.MethodPost, "/v2/undo", key, query, &result); err != nil {
		return nil, err
	}
	if err := decodeChangedKeys(result.Changes); err != nil {
		return nil, err
	}
	return &result, nil
}
