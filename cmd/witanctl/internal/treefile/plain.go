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
		return errors.New("expected a dump, or a JSON or YAML map of keys to values; " + syntaxAdvice)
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
	if v.kind == list {
		l.lists[Below(key)[1:]] = true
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
		childKey, valid := l.join(key, name)
		if !valid {
			return errorAt(child.line, "%q in %q is not a valid name for a key", name, key)
		}
		isPath := strings.Contains(name, "/")
		if isPath && childKey != name && childKey != Below(key)+name {
			l.warnf("the name %q in %q becomes %q, because a key is a path", name, key, childKey[len(Below(key)):])
		}
		if list, _, isItem := strings.Cut(childKey[1:], "[0]"); isItem { // as Spring writes lists in names
			l.lists[list+"["] = true
		}
		return l.addPlain(childKey, child, isPath)
	})
}

// join returns the key of a name in the directory dir.
func (l *loader) join(dir, name string) (key string, valid bool) {
	if l.Layout == V3 && name != "" && name != "/" { // nothing is cleaned but the slash that joins the two
		return Below(dir) + strings.TrimPrefix(name, "/"), true
	}
	key = path.Join(dir, name)
	climbs := strings.Contains(name, "..") && slices.Contains(strings.Split(name, "/"), "..")
	return key, name != "" && name != "/" && key != dir && !climbs
}
