package treefile

import (
	"io"
	"maps"
	"slices"
	"strings"
)

// lineEnds converts line ends to those of Unix.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// readSettings reads TOML, .properties or .env. Such a file is never a dump, and its library takes it as a whole.
func (l *loader) readSettings(in io.Reader, decode func(text string) (map[string]value, error)) (*File, error) {
	data, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	if slices.Contains(data, 0) {
		return nil, errNotText
	}
	entries, err := decode(string(data))
	if err != nil {
		return nil, err
	}
	if len(entries) == 0 {
		return nil, errEmpty // with --prune, a truncated file would remove everything
	}
	l.Plain = true
	if err := l.readPlain(mappingOf(entries)); err != nil {
		return nil, err
	}
	return l.file(Plain)
}

func mappingOf(entries map[string]value) value {
	return value{Kind: mapping, Each: func(visit visitor) error {
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			if err := visit(name, entries[name]); err != nil {
				return err
			}
		}
		return nil
	}}
}
