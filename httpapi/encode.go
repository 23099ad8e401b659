package httpapi

import (
	"encoding/base64"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/store"
)

// The encoder of the key space: what encoding/json wrote when etcd was built
// with it, letter by letter, without reflection. (Go 1.22 shortened \u0008 and
// \u000c to \b and \f; we did not.) Fields are in the contract's order (§1.5).

// encodeEvent returns an event and its line end in memory of their own.
func encodeEvent(e *store.Event) []byte {
	return appendEvent(make([]byte, 0, eventSizeHint(e)), e)
}

// eventSizeHint is about as many bytes as an event takes.
func eventSizeHint(e *store.Event) int {
	size := 64 + sizeHint(e.Node)
	if e.Prev != nil {
		size += sizeHint(e.Prev)
	}
	return size
}

// sizeHint is about as many bytes as a node takes.
func sizeHint(n *store.Node) int {
	return 160 + len(n.Key.String()) + len(n.Value) + len(n.Value)/16
}

// appendEvent appends an event and its line end.
func appendEvent(b []byte, e *store.Event) []byte { return appendEventAs(b, e, false) }

// valueFormat is how the value of a node is shown.
type valueFormat uint8

const (
	textValue valueFormat = iota
	base64Value
	noValue
)

// base64End closes a value in base64 and says that it is one.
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

// appendOpenEvent appends an event without the brace that ends it.
func appendOpenEvent(b []byte, e *store.Event, base64 bool) []byte {
	b = appendEventAs(b, e, base64)
	return b[:len(b)-len("}\n")]
}

// appendNode appends a node, without what is in it (listing.go).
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
		b = appendString(b, n.Value)
	}
	b = appendTTL(b, start, n)
	b = appendIndexes(b, start, n.ModifiedIndex, n.CreatedIndex)
	return append(b, '}')
}

// appendKey appends what the object of a node begins with. The root has no key.
func appendKey(b []byte, n *store.Node) []byte {
	start := len(b)
	if !n.Key.IsRoot() {
		b = append(b, `"key":`...)
		b = appendString(b, n.Key.String())
	}
	if n.Dir {
		b = appendName(b, start, "dir")
		b = append(b, "true"...)
	}
	return b
}

// appendTTL appends what tells when a node expires, if it does.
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

// appendIndexes appends what the object of a node ends with. The root has none.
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

// appendError appends an error of the key space and its line end (contract §3.1).
func appendError(b []byte, e *store.Error) []byte {
	b = append(b, `{"errorCode":`...)
	b = strconv.AppendInt(b, int64(e.Code), 10)
	b = append(b, `,"message":`...)
	b = appendString(b, e.Message())
	if e.Cause != "" {
		b = append(b, `,"cause":`...)
		b = appendString(b, e.Cause)
	}
	b = append(b, `,"index":`...)
	b = strconv.AppendUint(b, e.Index, 10)
	if e.InBatch {
		b = append(b, `,"op":`...)
		b = strconv.AppendInt(b, int64(e.Op), 10)
	}
	return append(b, "}\n"...)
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

const hexDigits = "0123456789abcdef"

// jsonSafe says which ASCII characters stand for themselves in a JSON string.
// The three of HTML do not: answers may end up in a page.
var jsonSafe = func() (t [utf8.RuneSelf]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		t[c] = c != '"' && c != '\\' && c != '<' && c != '>' && c != '&'
	}
	return t
}()

// appendString appends s as a JSON string. Bytes that are not UTF-8 come out
// as U+FFFD (contract §1.5).
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	b = appendEscaped(b, s)
	return append(b, '"')
}

// appendEscaped appends what is between the quotes of a JSON string.
func appendEscaped(b []byte, s string) []byte {
	done := 0 // s[:done] is appended
	for i := 0; i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if !jsonSafe[c] {
				b = append(b, s[done:i]...)
				b = appendEscape(b, c)
				done = i + 1
			}
			i++
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == utf8.RuneError && size == 1:
			b = append(b, s[done:i]...)
			b = append(b, `\ufffd`...)
			done = i + 1
		case r == '\u2028' || r == '\u2029': // line ends to JavaScript
			b = append(b, s[done:i]...)
			b = append(b, `\u202`...)
			b = append(b, hexDigits[r&0xf])
			done = i + size
		}
		i += size
	}
	return append(b, s[done:]...)
}

func appendEscape(b []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(b, '\\', c)
	case '\n':
		return append(b, `\n`...)
	case '\r':
		return append(b, `\r`...)
	case '\t':
		return append(b, `\t`...)
	default:
		return append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
	}
}
