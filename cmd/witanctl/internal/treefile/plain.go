package treefile

import (
	"errors"
	"strings"

	"github.com/witan-kv/witan/internal/flatten"
)

// readPlain reads a document whose maps and lists are directories. Everything else is a value.
func (l *loader) readPlain(root value) error {
	if root.Each == nil {
		return errors.New("expected a dump, or a JSON or YAML map of keys to values; " + syntaxAdvice)
	}
	return flatten.Naming{Exact: l.Layout == V3, ListDigits: l.ListDigits}.Walk(root, l.addPlain)
}

func (l *loader) addPlain(e flatten.Entry) error {
	if e.Key == "/format" && strings.HasPrefix(e.Text, dumpFormatPrefix) && !l.Plain {
		return errorAt(e.Line, `a dump has an unknown field before "format"`)
	}
	if e.IsPath() && e.Key != e.Name && e.Key != Below(e.Parent)+e.Name {
		l.warnf("the name %q in %q becomes %q, because a key is a path", e.Name, e.Parent, e.Key[len(Below(e.Parent)):])
	}
	l.input.pending = 0
	l.lists.Add(e)
	if l.isLayer {
		l.entries = append(l.entries, e)
	}
	return l.nodes.add(record{Node: Node{Key: e.Key, Value: e.Text, Dir: e.IsDir()}, line: e.Line, implied: e.IsPath()})
}
