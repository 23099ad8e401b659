package undo

import (
	"iter"
	"strings"
)

// Layout says how an API names its keys.
type Layout int

const (
	// V2 is a tree of keys and directories with clean paths.
	V2 Layout = iota
	// V3 has no directories. The root /app stands for that key and those below /app/, and /app/ is a plain prefix.
	V3
)

// All returns the root of all keys.
func (l Layout) All() string {
	if l == V3 {
		return ""
	}
	return "/"
}

// Within reports whether key is root or lies below it.
func Within(key, root string) bool {
	rest, found := strings.CutPrefix(key, root)
	return found && (rest == "" || root == "" || rest[0] == '/' || root[len(root)-1] == '/')
}

// Common returns the narrowest root that includes both root and key.
func (l Layout) Common(root, key string) string {
	for !Within(key, root) {
		if trimmed, found := strings.CutSuffix(root, "/"); found {
			root = trimmed
		} else {
			root = root[:strings.LastIndexByte(root, '/')+1]
		}
	}
	if l == V2 && root != "/" {
		return strings.TrimSuffix(root, "/")
	}
	return root
}

// parents yields the directories above a key, the nearest first and without "/".
func (l Layout) parents(key string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if l == V3 {
			return
		}
		for end := strings.LastIndexByte(key, '/'); end > 0; end = strings.LastIndexByte(key[:end], '/') {
			if !yield(key[:end]) {
				return
			}
		}
	}
}

// ComparePaths orders keys depth first, so that the contents of a directory follow it without a gap.
// In byte order, /a-b would come between /a and /a/b.
func ComparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return int(a[i]) - int(b[i])
		}
	}
	return len(a) - len(b)
}
