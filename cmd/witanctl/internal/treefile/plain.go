package treefile

import (
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
)

// readPlain reads a document whose maps and lists are directories. Everything else is a value.
func (l *loader) readPlain(root value) error {
	if root.each == nil {
		return errors.New("expected a dump, or a JSON or YAML map of keys to values")
	}
	return l.addPlain("/", root, false)
}

// addPlain adds v at key. A directory whose name is a path, such as "a/b", may be implied by other names too.
func (l *loader) addPlain(key string, v value, implied bool) error {
	if key == "/format" && strings.HasPrefix(v.text, dumpFormatPrefix) && !l.Plain {
		return errorAt(v.line, `a dump has an unknown field before "format"`)
	}
	err := l.nodes.add(record{Node: Node{Key: key, Value: v.text, Dir: v.each != nil}, line: v.line, implied: implied})
	if err != nil || v.each == nil {
		return err
	}
	position := 0
	return v.each(func(name string, child value) error {
		if v.kind == list {
			if name = strconv.Itoa(position); l.ListDigits > 0 && len(name) > l.ListDigits {
				return errorAt(child.line, "the list %q has too many items for --list-digits %d", key, l.ListDigits)
			}
			name = strings.Repeat("0", max(l.ListDigits-len(name), 0)) + name
			position++
		}
		isPath := strings.Contains(name, "/")
		if l.Layout == V3 && name != "" && name != "/" { // nothing is cleaned but the slash that joins the two
			return l.addPlain(Below(key)+strings.TrimPrefix(name, "/"), child, isPath)
		}
		if name == "" || name == "." || name == ".." || isPath && (Clean(name) == "/" || slices.Contains(strings.Split(name, "/"), "..")) {
			return errorAt(child.line, "%q in %q is not a valid name for a key", name, key)
		}
		return l.addPlain(path.Join(key, name), child, isPath)
	})
}
