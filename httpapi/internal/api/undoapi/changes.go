package undoapi

import (
	"bytes"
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
//
// The removal of a directory can have 32 MiB of values, and json.Marshal would hold several copies of them at once.
// So the page is marshaled without its keys, which are then inserted one by one.
func (f Format) Page(p *changelist.Page) ([]byte, error) {
	page := changePage{Changes: []changeRow{}, Next: p.Next, Since: p.Since, SinceTime: timeOrZero(p.SinceTime), Busy: p.Busy, Stale: p.Stale}
	for _, r := range p.Rows {
		row := changeRow{
			Index: r.Index, FirstIndex: r.First, Time: timeOrZero(r.Time), User: r.User,
			Incomplete: r.Incomplete, Truncated: r.Truncated, Expiring: r.Expiring,
		}
		page.Changes = append(page.Changes, row)
	}
	outline, err := json.Marshal(page)
	if err != nil {
		return nil, err
	}
	body := make([]byte, 0, len(outline)+f.editsBytes(p))
	parts := bytes.Split(outline, []byte(`"keys":null`)) // it cannot match in a string, where quotes are escaped
	for i, r := range p.Rows {
		body = append(append(body, parts[i]...), `"keys":`...)
		if body, err = f.appendEdits(body, r.Edits); err != nil {
			return nil, err
		}
	}
	return append(append(body, parts[len(p.Rows)]...), '\n'), nil
}

// editsBytes estimates the encoded size of a page's edits.
func (f Format) editsBytes(p *changelist.Page) (size int) {
	const fieldBytes = 80
	for _, r := range p.Rows {
		for _, e := range r.Edits {
			switch {
			case !f.Values:
				size += fieldBytes + len(e.Key)
			case f.base64:
				size += fieldBytes + base64.StdEncoding.EncodedLen(e.Size())
			default:
				size += fieldBytes + e.Size()
			}
		}
	}
	return size
}

func (f Format) appendEdits(b []byte, edits []changelist.Edit) ([]byte, error) {
	if len(edits) == 0 {
		return append(b, "null"...), nil
	}
	separator := byte('[')
	for _, e := range edits {
		encoded, err := json.Marshal(f.edit(e))
		if err != nil {
			return nil, err
		}
		b = append(append(b, separator), encoded...)
		separator = ','
	}
	return append(b, ']'), nil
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
