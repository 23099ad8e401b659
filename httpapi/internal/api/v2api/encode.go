package v2api

import (
	"encoding/base64"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// This file encodes events as JSON, without reflection. The output equals etcd's byte for byte. The
// order of fields is that of docs/internals/v2-contract.md §1.5.

// EncodeEvent returns an event and a newline in a newly allocated slice.
func EncodeEvent(e *store.Event) []byte {
	return appendEvent(make([]byte, 0, eventSizeHint(e)), e)
}

// eventSizeHint estimates the encoded size of an event in bytes.
func eventSizeHint(e *store.Event) int {
	size := 64 + sizeHint(e.Node)
	if e.Prev != nil {
		size += sizeHint(e.Prev)
	}
	return size
}

// sizeHint estimates the encoded size of a node in bytes.
func sizeHint(n *store.Node) int {
	return 160 + len(n.Key.String()) + len(n.Value) + len(n.Value)/16
}

// appendEvent appends an event and a newline.
func appendEvent(b []byte, e *store.Event) []byte { return appendEventAs(b, e, false) }

// valueFormat is how the value of a node is shown.
type valueFormat uint8

const (
	textValue valueFormat = iota
	base64Value
	noValue
)

// base64End closes a base64 value and adds the field that names the encoding.
const base64End = `","encoding":"base64"`

// appendEventAs is appendEvent with values as text or in base64.
func appendEventAs(b []byte, e *store.Event, inBase64 bool) []byte {
	node, prev := textValue, textValue
	if inBase64 {
		node, prev = base64Value, base64Value
	}
	if e.Action.Removes() {
		node = noValue
	}
	b = append(b, `{"action":"`...)
	b = append(b, e.Action.String()...)
	b = append(b, `","node":`...)
	b = appendNode(b, e.Node, node)
	if e.Prev != nil {
		b = append(b, `,"prevNode":`...)
		b = appendNode(b, e.Prev, prev)
	}
	return append(b, "}\n"...)
}

// appendOpenEvent appends an event without its closing brace, so that more fields can follow.
func appendOpenEvent(b []byte, e *store.Event, base64 bool) []byte {
	b = appendEventAs(b, e, base64)
	return b[:len(b)-len("}\n")]
}

// appendNode appends a node without its children; listing encodes those.
func appendNode(b []byte, n *store.Node, format valueFormat) []byte {
	b = append(b, '{')
	start := len(b)
	b = appendKey(b, n)
	switch {
	case n.Dir || format == noValue:
	case format == base64Value:
		b = append(appendName(b, start, "value"), '"')
		b = append(base64.StdEncoding.AppendEncode(b, []byte(n.Value)), base64End...)
	default:
		b = appendName(b, start, "value")
		b = reply.AppendString(b, n.Value)
	}
	b = appendTTL(b, start, n)
	b = appendIndexes(b, start, n.ModifiedIndex, n.CreatedIndex)
	return append(b, '}')
}

// appendKey appends the first fields of a node, "key" and "dir". The root has no key.
func appendKey(b []byte, n *store.Node) []byte {
	start := len(b)
	if !n.Key.IsRoot() {
		b = append(b, `"key":`...)
		b = reply.AppendString(b, n.Key.String())
	}
	if n.Dir {
		b = appendName(b, start, "dir")
		b = append(b, "true"...)
	}
	return b
}

// appendTTL appends "expiration" and "ttl" if the node has a TTL.
func appendTTL(b []byte, start int, n *store.Node) []byte {
	if !n.HasTTL {
		return b
	}
	b = appendName(b, start, "expiration")
	b = append(b, '"')
	b = time.Unix(0, n.Expiration).UTC().AppendFormat(b, time.RFC3339Nano)
	b = append(b, '"')
	if n.TTL != 0 {
		b = appendName(b, start, "ttl")
		b = strconv.AppendInt(b, n.TTL, 10)
	}
	return b
}

// appendIndexes appends the last fields of a node, "modifiedIndex" and "createdIndex".
// The root has neither.
func appendIndexes(b []byte, start int, modified, created uint64) []byte {
	if modified != 0 {
		b = appendName(b, start, "modifiedIndex")
		b = strconv.AppendUint(b, modified, 10)
	}
	if created != 0 {
		b = appendName(b, start, "createdIndex")
		b = strconv.AppendUint(b, created, 10)
	}
	return b
}

// appendName appends the name of a field of the object that begins at start.
func appendName(b []byte, start int, name string) []byte {
	if len(b) > start {
		b = append(b, ',')
	}
	b = append(b, '"')
	b = append(b, name...)
	return append(b, `":`...)
}
