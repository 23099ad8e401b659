package client

import (
	"encoding/base64"
	"fmt"
	"iter"
	"net/http"
	"time"
)

// The values of [Event.Action].
const (
	ActionGet              = "get"
	ActionSet              = "set"
	ActionCreate           = "create"
	ActionUpdate           = "update"
	ActionCompareAndSwap   = "compareAndSwap"
	ActionDelete           = "delete"
	ActionCompareAndDelete = "compareAndDelete"
	ActionExpire           = "expire"
)

// Node is a key with its value, or a directory.
type Node struct {
	Key           string     `json:"key,omitempty"` // empty for the root
	Value         string     `json:"value,omitempty"`
	Dir           bool       `json:"dir,omitempty"`
	Expiration    *time.Time `json:"expiration,omitempty"` // nil without a TTL
	TTL           int64      `json:"ttl,omitempty"`        // seconds left
	Nodes         []*Node    `json:"nodes,omitempty"`
	ModifiedIndex uint64     `json:"modifiedIndex,omitempty"`
	CreatedIndex  uint64     `json:"createdIndex,omitempty"`
	// Encoding is used on the wire only: the client decodes Value and clears it.
	Encoding string `json:"encoding,omitempty"`
}

// All yields n and every node below it, parents first. A nil node yields nothing.
func (n *Node) All() iter.Seq[*Node] {
	return func(yield func(*Node) bool) { n.walk(yield) }
}

func (n *Node) walk(yield func(*Node) bool) bool {
	if n == nil || !yield(n) {
		return false
	}
	for _, child := range n.Nodes {
		if !child.walk(yield) {
			return false
		}
	}
	return true
}

// decodeValues replaces base64 values in the trees by their bytes.
func decodeValues(trees ...*Node) error {
	for _, tree := range trees {
		for n := range tree.All() {
			if n.Encoding == "" {
				continue
			}
			value, err := base64.StdEncoding.DecodeString(n.Value)
			if err != nil {
				return fmt.Errorf("decode the value of %s: %w", n.Key, err)
			}
			n.Value, n.Encoding = string(value), ""
		}
	}
	return nil
}

// Event is one change, or the result of a read. The index of a change is Node.ModifiedIndex.
type Event struct {
	Action   string `json:"action"`
	Node     *Node  `json:"node,omitempty"`
	PrevNode *Node  `json:"prevNode,omitempty"`
	// Time and User are the time and author of the change, if known. Only [Client.History] sets them.
	Time *time.Time `json:"time,omitempty"`
	User string     `json:"user,omitempty"`
}

// IsRemoval reports whether the event removed its node and all below it.
func (e *Event) IsRemoval() bool {
	return e.Action == ActionDelete || e.Action == ActionCompareAndDelete || e.Action == ActionExpire
}

func decodeEvents(events []*Event) error {
	for _, e := range events {
		if err := decodeValues(e.Node, e.PrevNode); err != nil {
			return err
		}
	}
	return nil
}

// Response is the response to a read, a write or a watch.
type Response struct {
	Event
	// Index is X-Etcd-Index. After a read, a watch from Index + 1 misses and repeats nothing.
	Index uint64 `json:"-"`
	// After is the [GetOptions.After] of the next page, or empty on the last page.
	After string `json:"-"`
	// Header holds the headers of the response.
	Header http.Header `json:"-"`
}
