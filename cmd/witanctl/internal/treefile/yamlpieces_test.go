package treefile

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// yamlWriter writes a random document whose scalars have lines that look like entries.
type yamlWriter struct {
	strings.Builder
	t     *rapid.T
	names int
}

func (w *yamlWriter) pick(from ...string) string { return rapid.SampledFrom(from).Draw(w.t, "") }

func (w *yamlWriter) collection(indent string, depth int, inList, onLine bool) {
	for i := range rapid.IntRange(1, 4).Draw(w.t, "entries") {
		if i > 0 || !onLine {
			w.WriteString(w.pick("", "", "", "\n", "# a: 1\n") + indent)
		}
		head := "-"
		if w.names++; !inList {
			head = fmt.Sprintf(w.pick("k%d:", "k%d:", `"k %d":`, "&key k%d:", "? k%d\n"+indent+":"), w.names)
		}
		w.WriteString(head)
		w.value(indent, depth, inList)
	}
	if !inList && rapid.IntRange(0, 5).Draw(w.t, "merge") == 0 {
		w.WriteString(indent + "<<:\n" + indent + "  m: 1\n" + indent + fmt.Sprintf("  k%d: 2\n", w.names))
	}
}

func (w *yamlWriter) value(indent string, depth int, inList bool) {
	isList := rapid.Bool().Draw(w.t, "list")
	switch kind := rapid.IntRange(0, 5).Draw(w.t, "kind"); {
	case depth == 0 || kind < 2:
		text := w.pick(" x", "", " é\n>- b", " 'a\n>b: 1\n>- c'", " \"a\u2028b\n>c: 1\"", " |\n>a: 1\n\n>- b", " |+\n>a\n", " [a,\n>b: 1,\n>c]",
			" {a: 1,\n>b: 2}", " &s v"+fmt.Sprint(w.names), " *s", " x # c", "\n>x")
		w.WriteString(strings.ReplaceAll(text, ">", indent+"  ") + "\n")
	case kind == 2 && inList:
		w.WriteString(" ")
		w.collection(indent+"  ", depth-1, isList, true)
	case kind == 2 && isList:
		w.WriteString("\n")
		w.collection(indent, depth-1, true, false)
	default:
		w.WriteString(w.pick("\n", "\n", "\n", " &c\n", " !\n"))
		w.collection(indent+w.pick(" ", "    "), depth-1, isList, false)
	}
}

func TestYAMLInPiecesEqualsYAMLAsAWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &yamlWriter{t: t}
		w.WriteString(w.pick("", "---\n", "# c\n---\n---\n") + "first: &s 1\n")
		w.collection("", 4, false, false)
		w.WriteString(w.pick("", "", "", "", "...\n", "---\n", "---\n---\nz: 1\n", "first: 2\n", "z: 'open\n", " - ]\n"))
		text := strings.ReplaceAll(w.String(), "\n", w.pick("\n", "\r\n"))
		read := func(pieceBytes int) string {
			file, err := parse(strings.NewReader(text), Options{}, pieceBytes)
			if err != nil {
				line, _, _ := strings.Cut(err.Error(), ":")
				return line
			}
			return outline(file.Tree)
		}
		if whole, pieces := read(1<<20), read(rapid.IntRange(1, 100).Draw(t, "piece")); pieces != whole {
			t.Fatalf("%s\nin pieces: %q\nas a whole: %q", text, pieces, whole)
		}
	})
}

func TestYAMLPiecesStaySmall(t *testing.T) {
	for _, entry := range []string{"  k%d: v\n", "- key: k%d\n  value: v\n", "  k%d: 'a\n    b\n    c\n    d'\n", "  k%d: |\n    a\n    b\n"} {
		var text strings.Builder
		text.WriteString("top:\n")
		for i := range 2000 {
			fmt.Fprintf(&text, entry, i)
		}
		const size = 1000
		for p := newYAMLPieces(strings.NewReader(text.String()), size); !p.eof; {
			if _, err := p.next(); err != nil || cap(p.text) > 4*size || p.eof && p.lineShift == 0 {
				t.Fatalf("%q: a piece of %d bytes after line %d, %v", entry, cap(p.text), p.lineShift, err)
			}
		}
	}
}
