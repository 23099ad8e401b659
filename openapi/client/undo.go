package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// UndoOptions are the options of [Client.Undo].
type UndoOptions struct {
	Through     uint64 // also revert the later changes up to this index, whoever made them
	DryRun      bool   // return the plan, and change nothing
	SkipChanged bool   // leave the keys that have changed since, instead of failing
	WithoutTTL  bool   // restore a deleted or expired directory that had a TTL as a permanent one
}

// UndoResult says what an undo has changed, or in a dry run what it would change.
type UndoResult struct {
	Changes  []ChangedKey `json:"changes"`            // empty if everything was reverted already
	Batches  int          `json:"batches"`            // if there were several, the undo was not atomic
	Complete bool         `json:"complete"`           // false if some part of the change is not reverted
	Warnings []string     `json:"warnings,omitempty"` // explanations for a person

	Skipped  []string `json:"skipped"`  // keys that have changed since
	Expiring []string `json:"expiring"` // keys that had a TTL, or a directory with a TTL
	Unknown  []string `json:"unknown"`  // keys at or below which earlier values were forgotten or evicted
	Outside  []string `json:"outside"`  // some keys of the same change that are not below the given key

	// These are an index, a range or a list, as "witanctl undo" takes them.
	UndoIndex  string `json:"undoIndex,omitempty"`  // the undo's own writes
	WholeIndex string `json:"wholeIndex,omitempty"` // the whole change, if only a part of it is below the given key
}

// Undo reverts what the change with an index did at and below key, and keeps later changes. The key "/" reverts the
// whole change. [Client.Changes] lists the indexes. It needs a release of witan after 0.7.0.
//
// The error is [ErrCompareFailed] if a key has changed since, [ErrKeyNotFound] if there is no such change, and
// [ErrHistoryCleared] if it is too old. The call is safe to repeat, and then finishes an interrupted undo.
func (c *Client) Undo(ctx context.Context, key string, index uint64, opts *UndoOptions) (*UndoResult, error) {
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
		"encoding":    {"base64"},
	}
	var result UndoResult
	if err := c.callWithKey(ctx, http.MethodPost, "/v2/undo", key, query, &result); err != nil {
		return nil, explainMissing(err, "/v2/undo needs a release of witan after 0.7.0")
	}
	if err := decodeChangedKeys(result.Changes); err != nil {
		return nil, err
	}
	return &result, nil
}
