// Package jsontest is the reference for tests of the API's own JSON encoders: it writes the same
// documents with encoding/json.
package jsontest

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/witan-kv/witan/store"
)

// shortEscapes undoes the escapes that encoding/json introduced after etcd was built.
var shortEscapes = strings.NewReplacer(`\\`, `\\`, `\b`, `\u0008`, `\f`, `\u000c`)

// text is a string whose invalid bytes are written as the escape \ufffd, as etcd writes them. Since Go 1.27,
// encoding/json writes that character itself, which makes it look like one that the string really has.
type text string

// MarshalJSON implements json.Marshaler.
func (s text) MarshalJSON() ([]byte, error) {
	const replacement = "\ufffd"
	var parts []string
	for part := range strings.SplitSeq(string(s), replacement) {
		quoted, err := json.Marshal(part)
		if err != nil {
			return nil, err
		}
		parts = append(parts, strings.ReplaceAll(string(quoted[1:len(quoted)-1]), replacement, `\ufffd`))
	}
	return []byte(`"` + strings.Join(parts, replacement) + `"`), nil
}

// Marshal encodes v as etcd would.
func Marshal(t interface{ Fatalf(string, ...any) }, v any) string {
	if s, ok := v.(string); ok {
		v = text(s)
	}
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatalf("marshal: %v", err)
	}
	return shortEscapes.Replace(string(b))
}

// jsonNode and jsonEvent describe the wire format to encoding/json.
type jsonNode struct {
	Key           text        `json:"key,omitempty"`
	Value         *text       `json:"value,omitempty"`
	Dir           bool        `json:"dir,omitempty"`
	Expiration    *time.Time  `json:"expiration,omitempty"`
	TTL           int64       `json:"ttl,omitempty"`
	Nodes         []*jsonNode `json:"nodes,omitempty"`
	ModifiedIndex uint64      `json:"modifiedIndex,omitempty"`
	CreatedIndex  uint64      `json:"createdIndex,omitempty"`
}

type jsonEvent struct {
	Action   string    `json:"action"`
	Node     *jsonNode `json:"node"`
	PrevNode *jsonNode `json:"prevNode,omitempty"`
}

func asJSON(n *store.Node, removed bool) *jsonNode {
	if n == nil {
		return nil
	}
	j := &jsonNode{Dir: n.Dir, ModifiedIndex: n.ModifiedIndex, CreatedIndex: n.CreatedIndex}
	if !n.Key.IsRoot() {
		j.Key = text(n.Key.String())
	}
	if !n.Dir && !removed {
		j.Value = new(text(n.Value))
	}
	if n.HasTTL {
		at := time.Unix(0, n.Expiration).UTC()
		j.Expiration, j.TTL = &at, n.TTL
	}
	for _, child := range n.Nodes {
		j.Nodes = append(j.Nodes, asJSON(child, false))
	}
	return j
}

// Event encodes an event with its children, and a newline.
func Event(t interface{ Fatalf(string, ...any) }, e *store.Event) string {
	return Marshal(t, jsonEvent{e.Action.String(), asJSON(e.Node, e.Action.Removes()), asJSON(e.Prev, false)}) + "\n"
}
