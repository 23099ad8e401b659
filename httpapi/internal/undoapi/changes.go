package undoapi

import (
	"encoding/base64"
	"encoding/json"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/changelist"
)

// The body of a list of changes; see ChangePage in the OpenAPI document.
type (
	changePage struct {
		Changes   []changeRow `json:"changes"`
		Next      uint64      `json:"next,omitempty"`
		Since     uint64      `json:"since"`
		SinceTime time.Time   `json:"sinceTime,omitzero"`
		Busy      []string    `json:"busy,omitempty"`
		Stale     bool        `json:"stale,omitempty"`
	}
	changeRow struct {
		Index      uint64       `json:"index"`
		FirstIndex uint64       `json:"firstIndex"`
		Time       time.Time    `json:"time,omitzero"`
		User       string       `json:"user,omitempty"`
		Keys       []changedKey `json:"keys"`
		Incomplete bool         `json:"incomplete,omitempty"`
		Truncated  bool         `json:"truncated,omitempty"`
		Expiring   []string     `json:"expiring,omitempty"`
	}
	changedKey struct {
		Key       string    `json:"key"`
		KeyBase64 []byte    `json:"keyBase64,omitempty"`
		Action    string    `json:"action"`
		Old       *keyState `json:"old,omitempty"`
		New       *keyState `json:"new,omitempty"`
	}
	keyState struct {
		Value   *string `json:"value,omitempty"`
		Dir     bool    `json:"dir,omitempty"`
		Expires bool    `json:"expires,omitempty"`
		Unknown bool    `json:"unknown,omitempty"`
	}
)

// Format says whether a response shows values, and how.
type Format struct{ Values, base64 bool }

// Page returns the body for a page of changes.
func (f Format) Page(p *changelist.Page) ([]byte, error) {
	page := changePage{Changes: []changeRow{}, Next: p.Next, Since: p.Since, SinceTime: timeOrZero(p.SinceTime), Busy: p.Busy, Stale: p.Stale}
	for _, r := range p.Rows {
		row := changeRow{
			Index: r.Index, FirstIndex: r.First, Time: timeOrZero(r.Time), User: r.User,
			Incomplete: r.Incomplete, Truncated: r.Truncated, Expiring: r.Expiring,
		}
		for _, e := range r.Edits {
			row.Keys = append(row.Keys, f.edit(e))
		}
		page.Changes = append(page.Changes, row)
	}
	body, err := json.Marshal(page)
	return append(body, '\n'), err
}

func (f Format) edit(e changelist.Edit) changedKey {
	k := changedKey{Key: e.Key, Action: e.Action(), Old: f.state(e.Old), New: f.state(e.New)}
	if !utf8.ValidString(e.Key) {
		k.KeyBase64 = []byte(e.Key)
	}
	return k
}

func (f Format) state(s *changelist.State) *keyState {
	if s == nil {
		return nil
	}
	state := &keyState{Dir: s.Dir, Expires: s.Expires, Unknown: s.Unknown}
	if f.Values && !s.Dir && !s.Unknown {
		state.Value = &s.Value
		if f.base64 {
			state.Value = new(base64.StdEncoding.EncodeToString([]byte(s.Value)))
		}
	}
	return state
}

func timeOrZero(unixMilli int64) time.Time {
	if unixMilli == 0 {
		return time.Time{}
	}
	return time.UnixMilli(unixMilli).UTC()
}
