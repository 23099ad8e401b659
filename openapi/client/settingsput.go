package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/v2key"
)

// PutSettingsOptions are the options of [Client.PutSettings]. Nil means the zero value.
type PutSettingsOptions struct {
	View   string // fail with ErrCompareFailed unless the directory still has this Settings.View
	Prune  bool   // also delete the keys that the document lacks
	Hidden bool   // View and Prune include the keys that begin with "_"
	DryRun bool   // return the differences, and change nothing
}

// PutSettingsResult says what [Client.PutSettings] has changed, or in a dry run what it would change.
type PutSettingsResult struct {
	Index   uint64       `json:"index"` // of the change, for Client.Undo; 0 if nothing was written
	View    string       `json:"view"`  // of the directory after the call, which a dry run leaves as it was
	Changes []ChangedKey `json:"changes"`

	Renamed  []RenamedSetting `json:"renamed,omitempty"`
	Spared   []string         `json:"spared,omitempty"`   // keys that stay because a lock or an election uses them
	Warnings []string         `json:"warnings,omitempty"` // explanations for a person
}

// RenamedSetting is a name in a document that begins or ends with a slash, and the key that it becomes.
type RenamedSetting struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

// PutSettings writes a document to a directory as one atomic change, and skips the values that are unchanged.
// The document must encode as a JSON object: for example a struct, a json.RawMessage, or [Settings.Values].
// Nested objects and lists become directories, and a list replaces the stored items. Witan only.
func (c *Client) PutSettings(ctx context.Context, dir string, document any, opts *PutSettingsOptions) (*PutSettingsResult, error) {
	if err := v2key.CheckWrite(dir); err != nil {
		return nil, err
	}
	values, _ := document.(map[string]string)
	for name, value := range values { // Settings.Values can have any bytes, which JSON would replace
		if !utf8.ValidString(name) || !utf8.ValidString(value) {
			return nil, fmt.Errorf("the setting %q is not UTF-8; leave it out of the document, which keeps it as it is", name)
		}
	}
	o := orZero(opts)
	query := url.Values{
		"prune":  {strconv.FormatBool(o.Prune)},
		"hidden": {strconv.FormatBool(o.Hidden)},
		"dryRun": {strconv.FormatBool(o.DryRun)},
	}
	if o.View != "" {
		query.Set("view", o.View)
	}
	target := url.URL{Path: "/v2/settings" + CleanKey(dir), RawQuery: query.Encode()}
	var result PutSettingsResult
	if err := c.Call(ctx, http.MethodPut, target.String(), document, &result); err != nil {
		return nil, err
	}
	return &result, nil
}
