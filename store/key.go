package store

import (
	"fmt"
	"path"
	"strings"

	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Limits of a key. Badger allows 65,000 bytes, and half of that leaves room for prefixes. The depth
// has its own limit because each ancestor is stored under its whole path: the work for a key whose
// directories are new grows with the square of its depth. A tree can hold deeper keys, which only
// a command with Old can write.
const (
	MaxKeyBytes = wire.MaxPathBytes // 32,768
	MaxDepth    = 128
)

// Key names a node of the tree: an absolute, slash-separated path without empty, "." or ".."
// components. The zero Key is the root.
//
// Other packages get keys only from ParseKey, Parent and Child. So a Key is always canonical, and
// routing and authorisation cannot mistake two spellings of a path for two nodes.
type Key struct {
	path string // "" for the root, otherwise "/a/b"
}

// ParseKey returns the key that a raw, already percent-decoded path means:
// repeated and trailing slashes are dropped, "." and ".." resolved without
// ever climbing above the root (docs/internals/v2-contract.md §1.1).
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

// isClean reports whether path.Clean would leave an absolute path below the root unchanged. Nearly
// all keys are already clean, and this check avoids a copy.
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

// Depth returns the number of components of k, which is 0 for the root.
func (k Key) Depth() int { return strings.Count(k.path, "/") }

// Check returns an error if k is too long or has more than MaxDepth components.
func (k Key) Check() *Error {
	if e := k.CheckLength(); e != nil {
		return e
	}
	if depth := k.Depth(); depth > MaxDepth {
		return &Error{Code: CodeInvalidField, Cause: fmt.Sprintf(
			"the key has %d parts, the limit is %d; use fewer directories", depth, MaxDepth)}
	}
	return nil
}

// CheckLength returns an error if k is too long for any tree. It is the only limit for reads.
func (k Key) CheckLength() *Error {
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

// nearest returns the deepest existing ancestor of k, and its missing child on the path to k. k
// must not exist.
//
// It tries the parent first, which usually exists. Then it does a binary search over the path,
// which is valid because all ancestors of an existing node exist. Walking upwards would be
// quadratic in the length of the key.
func (k Key) nearest(exists func(Key) bool) (ancestor, missing Key) {
	if parent := k.Parent(); parent.IsRoot() || exists(parent) {
		return parent, k
	}
	missing = k.Parent()
	for {
		// Invariant: ancestor exists and missing does not.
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
// group a key belongs to (docs/internals/design.md §3).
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
// listings and recursive watches from above leave such nodes out (docs/internals/v2-contract.md §1.7).
func (k Key) Hidden() bool { return strings.HasPrefix(k.Name(), "_") }

// parseNodeKey returns the Key that is stored under a database key, if it is well-formed.
func parseNodeKey(key string) (Key, bool) {
	path, ok := treekey.ParseNode(key)
	return Key{path: path}, ok && wire.CanonicalPath(path)
}
