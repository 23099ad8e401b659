package store

import (
	"fmt"
	"path"
	"strings"

	"github.com/witan-kv/witan/store/internal/wire"
)

// Limits of a key. Badger's own limit is 65,000 bytes; half of that leaves room
// for our prefixes and is far more than any client writes. A new key may need as
// many directories as it has parts, each of which is stored under its whole path,
// so that the work grows with the square of the depth: hence a limit of its own.
const (
	MaxKeyBytes = wire.MaxPathBytes // 32,768
	MaxDepth    = 128
)

// Key names a node of the tree: an absolute, slash-separated path without
// empty, "." or ".." components. The zero Key is the root.
//
// Only ParseKey, Parent and Child make keys, so whoever holds one (routing,
// authorisation, the tree itself) knows it is canonical, and two spellings of
// one path can never be taken for two nodes.
type Key struct {
	path string // "" for the root, otherwise "/a/b"
}

// ParseKey returns the key that a raw, already percent-decoded path means:
// repeated and trailing slashes are dropped, "." and ".." resolved without
// ever climbing above the root (contract §1.1).
func ParseKey(raw string) Key {
	if isClean(raw) {
		return Key{path: raw}
	}
	clean := path.Clean("/" + raw)
	if clean == "/" {
		return Key{}
	}
	return Key{path: clean}
}

// isClean reports whether path.Clean would change nothing of an absolute path
// below the root. Nearly every key comes clean, and path.Clean copies it.
func isClean(raw string) bool {
	if raw == "" || raw[0] != '/' {
		return false
	}
	for rest := raw[1:]; ; {
		part, more, found := strings.Cut(rest, "/")
		if part == "" || part == "." || part == ".." {
			return false
		}
		if !found {
			return true
		}
		rest = more
	}
}

// String returns the key as clients write it; the root is "/".
func (k Key) String() string {
	if k.path == "" {
		return "/"
	}
	return k.path
}

// IsRoot reports whether k is the root of the tree.
func (k Key) IsRoot() bool { return k.path == "" }

// Check returns the answer to whoever asks for a key that no node may have, or
// nil. Reads are refused what writes are refused.
func (k Key) Check() *Error {
	if e := k.checkLength(); e != nil {
		return e
	}
	if depth := strings.Count(k.path, "/"); depth > MaxDepth {
		return &Error{Code: CodeInvalidField, Cause: fmt.Sprintf(
			"the key has %d parts, the limit is %d; use fewer directories", depth, MaxDepth)}
	}
	return nil
}

func (k Key) checkLength() *Error {
	if len(k.path) > MaxKeyBytes {
		return &Error{Code: CodeInvalidField, Cause: fmt.Sprintf("the key is longer than %d bytes", MaxKeyBytes)}
	}
	return nil
}

// Parent returns the directory k is in. The root is its own parent.
func (k Key) Parent() Key {
	i := strings.LastIndexByte(k.path, '/')
	if i < 0 {
		return Key{}
	}
	return Key{path: k.path[:i]}
}

// nearest finds the lowest ancestor of k that exists, the root if no other does,
// and returns it with the node on the way to k that is the first to be missing.
// k is not the root and not there.
//
// Every node that exists has a complete ancestry of directories. So after the
// parent, which is there most of the time, half of what is left of the path is
// decided by each look: the work is not the square of the length of a key.
func (k Key) nearest(exists func(Key) bool) (ancestor, missing Key) {
	if parent := k.Parent(); parent.IsRoot() || exists(parent) {
		return parent, k
	}
	missing = k.Parent()
	for {
		// What exists ends at ancestor or between it and missing.
		between := missing.path[len(ancestor.path)+1:]
		slash := strings.LastIndexByte(between[:(len(between)+1)/2], '/')
		if slash < 0 {
			slash = strings.IndexByte(between, '/')
		}
		if slash < 0 {
			return ancestor, missing
		}
		middle := Key{path: missing.path[:len(ancestor.path)+1+slash]}
		if exists(middle) {
			ancestor = middle
		} else {
			missing = middle
		}
	}
}

// Name returns the last component, or "" for the root.
func (k Key) Name() string {
	return k.path[strings.LastIndexByte(k.path, '/')+1:]
}

// Child returns the key of the entry called name in the directory k.
// name must be a single component: not empty, without a slash, not "." or "..".
func (k Key) Child(name string) Key {
	return Key{path: k.path + "/" + name}
}

// First returns the first component, or "" for the root. It decides which
// group a key belongs to (design §3).
func (k Key) First() string {
	if k.path == "" {
		return ""
	}
	first, _, _ := strings.Cut(k.path[1:], "/")
	return first
}

// Contains reports whether other is k or lies below it.
func (k Key) Contains(other Key) bool {
	if len(other.path) == len(k.path) {
		return other.path == k.path
	}
	return len(other.path) > len(k.path) && other.path[len(k.path)] == '/' && strings.HasPrefix(other.path, k.path)
}

// Hidden reports whether the last component starts with an underscore:
// listings and recursive watches from above leave such nodes out (contract §1.7).
func (k Key) Hidden() bool { return strings.HasPrefix(k.Name(), "_") }
