// Package usage sums keys, bytes and changes by prefix, in bounded memory. The stores feed a [Scan], and
// its [Report] is the response of /v2/usage and /v3/usage.
package usage

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Counts is what some keys take.
type Counts struct {
	Keys    int64 `json:"keys"`    // without v2's directories
	Bytes   int64 `json:"bytes"`   // of the present names and values
	Changes int64 `json:"changes"` // events in the history
}

func (c *Counts) add(other Counts) {
	c.Keys += other.Keys
	c.Bytes += other.Bytes
	c.Changes += other.Changes
}

// Measure selects a field of Counts.
type Measure func(Counts) int64

// Measures has the fields by which children can be sorted.
var Measures = map[string]Measure{
	"keys":    func(c Counts) int64 { return c.Keys },
	"bytes":   func(c Counts) int64 { return c.Bytes },
	"changes": byChanges,
}

func byChanges(c Counts) int64 { return c.Changes }

// Name is a key or a prefix in JSON.
type Name struct {
	Prefix string `json:"prefix"`                 // see Text
	Raw    []byte `json:"prefixBase64,omitempty"` // only if it is not UTF-8
}

func nameOf(key string) Name {
	if text := Text(key); text != key {
		return Name{text, []byte(key)}
	}
	return Name{Prefix: key}
}

// Child is a key, or all keys with a prefix.
type Child struct {
	Name
	Dir bool `json:"dir"` // the name ends with the separator
	Counts
}

// ChangedKey is a key with the number of its events in the history.
type ChangedKey struct {
	Name
	Changes int64 `json:"changes"`
}

// Report is the result of a Scan. Total is exact, and is the sum of Children and Rest.
type Report struct {
	Total       Counts       `json:"total"`
	Children    []Child      `json:"children"`
	Rest        Counts       `json:"rest"`
	MostChanged []ChangedKey `json:"mostChanged"`
	Approximate bool         `json:"approximate"` // a part of a listed child may be in Rest
	Partial     bool         `json:"partial"`     // the caller may not read all keys that can have the prefix

	HistoryBytes int64 `json:"historyBytes,omitempty"` // see Scan.History
}

// Cut returns key up to and including its nth separator, or all of it if it has fewer. A separator at
// the start does not count, so that "/a/b" and "a/b" have the same depth.
func Cut(key, separator string, n int) string {
	end := 0
	for range n {
		from := max(end, min(1, len(key)))
		i := strings.Index(key[from:], separator)
		if i < 0 {
			return key
		}
		end = from + i + len(separator)
	}
	return key[:end]
}

// Text returns key, with the escapes of Go if it is not UTF-8. JSON would lose such bytes.
func Text(key string) string {
	if utf8.ValidString(key) {
		return key
	}
	quoted := strconv.Quote(key)
	return quoted[1 : len(quoted)-1]
}
