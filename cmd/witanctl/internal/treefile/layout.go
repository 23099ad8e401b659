package treefile

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/witan-kv/witan/internal/undo"
)

// Layout says how a key space names its keys.
type Layout int

const (
	// V2 is v2's tree: clean paths in UTF-8, each either a key or a directory.
	V2 Layout = iota
	// V3 is v3's keys: any bytes, which are never cleaned, and no directories.
	//
	// A root stands for the key of that name and for those that go on with a slash, so /app has
	// /app/db but not /apple. A root that ends with a slash is a plain prefix, and "" is all keys.
	V3
)

// Key returns the key or the root that a user means by text.
func (l Layout) Key(text string) string {
	if l == V3 {
		return text
	}
	return Clean(text)
}

// All returns the root of all keys.
func (l Layout) All() string { return l.Key("") }

// Below returns what the keys below root begin with.
func Below(root string) string {
	if root == "" || strings.HasSuffix(root, "/") {
		return root
	}
	return root + "/"
}

// Within reports whether key is root or lies below it.
func Within(key, root string) bool { return undo.Within(key, root) }

// LastName returns what follows the last slash of a key.
func LastName(key string) string { return key[strings.LastIndexByte(key, '/')+1:] }

// Compare orders keys as a Tree does.
func (l Layout) Compare(a, b string) int {
	if l == V3 {
		return cmp.Compare(a, b)
	}
	return CompareKeys(a, b)
}

// compareBytes is Compare for keys in buffers.
func (l Layout) compareBytes(a, b []byte) int {
	if l == V3 {
		return bytes.Compare(a, b)
	}
	return CompareKeys(a, b)
}
