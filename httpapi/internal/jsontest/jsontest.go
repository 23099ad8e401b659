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

// Marshal encodes v as etcd would.
func Marshal(t interface{ Fatalf(string, ...any) }, v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatalf("marshal: %v", err)
	}
	return shortEscapes.Replace(string(b))
}

// jsonNode and jsonEvent describe the wire format to encoding/json.
type jsonNode struct {
	Key           string      `json:"key,omitempty"`
	Value         *string     `json:"value,omitempty"`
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
		j.Key = n.Key.String()
	}
	if !n.Dir && !removed {
		j.Value = &n.Value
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
