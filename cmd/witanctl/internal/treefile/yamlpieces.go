package treefile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// yamlPieceBytes is how much YAML is parsed at a time.
const yamlPieceBytes = 128 << 10

// yamlPieces parses a document in pieces, because the library has no streaming API and its nodes
// take some 400 bytes for each entry.
//
// The library decides where a piece ends. It parses some whole lines, and the last entry that it
// finds in a block collection may be incomplete. That entry is left to the next piece, which
// begins with its line, below one placeholder line for each collection around it:
//
//	app:
//	  hosts:             x:
//	  - a                  x:
//	  - b          →       - b
//
// A collection in flow style, or with an anchor or a tag, is never cut.
type yamlPieces struct {
	in   *bufio.Reader
	size int
	eof  bool

	document int      // as in Options
	first    document // as the first piece shows it

	text         []byte // the placeholders and the lines that are read but not used
	placeholders int    // lines
	lineShift    int    // from a line of text to that of the file
	anchors      yamlAnchors

	// Both begin at the root of the current piece.
	resumed []*yaml.Node // the collections that the previous piece has left open
	open    []*yaml.Node // those that go on in the next piece
}

func newYAMLPieces(in io.Reader, size int) *yamlPieces {
	return &yamlPieces{in: bufio.NewReader(in), size: size, anchors: yamlAnchors{earlier: map[string]*yaml.Node{}}}
}

// entries yields each item of a sequence, or each key and value of a mapping, through all pieces.
// The caller reads all of an entry before it asks for the next.
func (p *yamlPieces) entries(n *yaml.Node) iter.Seq2[[]*yaml.Node, error] {
	return func(yield func([]*yaml.Node, error) bool) {
		for rest := n.Content; ; {
			depth := slices.Index(p.open, n)
			innermost := depth == len(p.open)-1
			for entry := range slices.Chunk(rest, entryNodes(n)) {
				if !yield(entry, nil) {
					return
				}
			}
			if depth < 0 {
				return
			}
			if innermost {
				if _, err := p.next(); err != nil {
					yield(nil, err)
					return
				}
			}
			n = p.resumed[depth]
			if rest = n.Content; depth < len(p.resumed)-1 {
				rest = rest[entryNodes(n):] // the placeholder, whose value has just been read
			}
		}
	}
}

func entryNodes(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode {
		return 2
	}
	return 1
}

// next parses the next piece and returns its root.
func (p *yamlPieces) next() (*yaml.Node, error) {
	for size := len(p.text) + p.size; ; size = 2 * len(p.text) {
		if err := p.fill(size); err != nil {
			return nil, err
		}
		lines := lineStarts(p.text)
		root, err := p.parse(p.text)
		if p.eof {
			if err != nil {
				return nil, p.explain(err, lines)
			}
			p.accept(root, nil, 0, lines)
			return root, nil
		}
		// The text may end inside quotes or brackets. Then try without them.
		if at, ok := errors.AsType[*yaml.LoadError](err); ok && at.ContextMark.Line > 1 && at.ContextMark.Line < len(lines) {
			root, err = p.parse(p.text[:lines[at.ContextMark.Line-1]])
		}
		if err != nil {
			continue
		}
		if open, line := p.findCut(root, lines); open != nil {
			if p.first.line == 0 {
				p.first = describeYAML(root, 0)
			}
			p.accept(root, open, line, lines)
			return root, nil
		}
	}
}

// fill reads whole lines until the text has size bytes.
func (p *yamlPieces) fill(size int) error {
	for whole := true; !p.eof && (len(p.text) < size || !whole); {
		line, err := p.in.ReadSlice('\n')
		p.text, whole, p.eof = append(p.text, line...), err == nil, errors.Is(err, io.EOF)
		if err != nil && !p.eof && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
	return nil
}

// parse returns the root of the wanted document.
func (p *yamlPieces) parse(text []byte) (*yaml.Node, error) {
	p.anchors.defined, p.anchors.current = nil, map[string]*yaml.Node{}
	loader, err := yaml.NewLoader(bytes.NewReader(text), yaml.WithPlugin(&p.anchors))
	var roots []*yaml.Node
	for err == nil {
		var document yaml.Node
		if err = loader.Load(&document); err != nil {
			break
		}
		if n := document.Content[0]; n.Kind != yaml.ScalarNode || n.Value != "" || n.Style != 0 {
			roots = append(roots, n)
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	documents := make([]document, len(roots))
	for i, root := range roots {
		if documents[i] = p.first; i > 0 || p.first.line == 0 {
			documents[i] = describeYAML(root, p.lineShift)
		}
	}
	i, err := chooseDocument(documents, p.document)
	if err != nil {
		return nil, err
	}
	return roots[i], nil
}

func (p *yamlPieces) explain(err error, lines []int) error {
	at, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		return err
	}
	for i := 1; i < len(lines); i++ {
		if !utf8.Valid(p.text[lines[i-1]:lines[i]]) {
			return errorAt(i+p.lineShift, "not text in UTF-8 or UTF-16; %s", encodingAdvice)
		}
	}
	message := at.Message
	if strings.HasPrefix(message, "unknown anchor") { // its name may be a password
		message = "unknown anchor; define it first, or quote a value that begins with *"
	}
	if line := at.ContextMark.Line; line > p.placeholders+1 && line < at.Mark.Line {
		message += fmt.Sprintf(" %s that begins in line %d", at.ContextMsg, line+p.lineShift)
	}
	if hint := pasteHint(string(p.text), at.Mark.Line); hint != "" {
		message += hint
	} else if strings.Contains(message, "cannot start any token") {
		message += "; indent with spaces, not tabs, and quote a value that begins with @, % or `"
	}
	if at.Mark.Line == 0 {
		return fmt.Errorf("not YAML: %s", message)
	}
	return errorAt(at.Mark.Line+p.lineShift, "not YAML: %s", message)
}

// findCut returns the line of the innermost last entry with which a piece can begin, and the
// collections around that entry. They are nil if there is none.
func (p *yamlPieces) findCut(root *yaml.Node, lines []int) (open []*yaml.Node, line int) {
	var path []*yaml.Node
	for n := root; len(n.Content) > 0 && n.Style == 0 && n.Anchor == "" && startsAtColumn(n, p.text, lines); n = n.Content[len(n.Content)-1] {
		path = append(path, n)
		first := n.Content[len(n.Content)-entryNodes(n)] // of the last entry
		if len(n.Content) > entryNodes(n) && first.Line < len(lines) && beginsLine(n, first, p.text[lines[first.Line-1]:]) {
			open, line = path, first.Line
		}
		if n.Kind == yaml.MappingNode && isMergeKey(first) {
			break
		}
	}
	return open, line
}

// startsAtColumn reports whether the column of a collection is its indentation. That is not so
// after the tag "!", which leaves no other trace in the node.
func startsAtColumn(n *yaml.Node, text []byte, lines []int) bool {
	at := lines[n.Line-1] + n.Column - 1
	return at < len(text) && text[at] != '!'
}

// beginsLine reports whether the entry of n with the node first begins at the start of line.
func beginsLine(n, first *yaml.Node, line []byte) bool {
	rest := bytes.TrimLeft(line, " ")
	if len(line)-len(rest) != n.Column-1 {
		return false
	}
	if n.Kind == yaml.MappingNode {
		return first.Column == n.Column && first.Value != ""
	}
	return bytes.HasPrefix(rest, []byte("- "))
}

// accept makes root the current piece. If there are open collections, the piece ends before line.
func (p *yamlPieces) accept(root *yaml.Node, open []*yaml.Node, line int, lines []int) {
	p.resumed = []*yaml.Node{root}
	for n := root; len(p.resumed) <= p.placeholders; p.resumed = append(p.resumed, n) {
		n = n.Content[entryNodes(n)-1]
	}
	if p.open = open; open == nil {
		shiftLines(root, p.lineShift)
		p.text = nil
		return
	}
	for _, n := range p.anchors.defined {
		if n.Line < line {
			p.anchors.earlier[n.Anchor] = n
		}
	}
	innermost := open[len(open)-1]
	innermost.Content = innermost.Content[:len(innermost.Content)-entryNodes(innermost)]
	var placeholders []byte
	for _, n := range open[:len(open)-1] {
		entry := "-"
		if n.Kind == yaml.MappingNode {
			entry = "x:"
		}
		placeholders = fmt.Appendf(placeholders, "%s%s\n", strings.Repeat(" ", n.Column-1), entry)
	}
	shiftLines(root, p.lineShift)
	p.text, p.placeholders = slices.Replace(p.text, 0, lines[line-1], placeholders...), len(open)-1
	p.lineShift += line - 1 - p.placeholders
}

func shiftLines(n *yaml.Node, by int) {
	n.Line += by
	for _, child := range n.Content {
		shiftLines(child, by)
	}
}

// lineStarts returns where each line begins, and then the length of text. It knows the same line
// breaks as the library.
func lineStarts(text []byte) []int {
	starts := []int{0}
	for i, r := range string(text) {
		if r == '\n' || r == '\u0085' || r == '\u2028' || r == '\u2029' || r == '\r' && !bytes.HasPrefix(text[i:], []byte("\r\n")) {
			starts = append(starts, i+utf8.RuneLen(r))
		}
	}
	return append(starts, len(text))
}

// yamlAnchors is a plugin of the library that keeps anchors from one piece to the next.
type yamlAnchors struct {
	earlier, current map[string]*yaml.Node
	defined          []*yaml.Node // those of current in their order, with the redefined ones
}

// NewAliasDataContext implements yaml.AliasDataPlugin.
func (a *yamlAnchors) NewAliasDataContext(yaml.AliasDataServices) (yaml.AliasDataContext, error) {
	return a, nil
}

// BeginDocument implements yaml.AliasDataContext.
func (*yamlAnchors) BeginDocument() error { return nil }

// EndDocument implements yaml.AliasDataContext.
func (*yamlAnchors) EndDocument() error { return nil }

// DefineAnchor implements yaml.AliasDataContext.
func (a *yamlAnchors) DefineAnchor(name string, n *yaml.Node) error {
	a.current[name], a.defined = n, append(a.defined, n)
	return nil
}

// ResolveAlias implements yaml.AliasDataContext.
func (a *yamlAnchors) ResolveAlias(name string) (*yaml.Node, bool, error) {
	n := cmp.Or(a.current[name], a.earlier[name])
	return n, n != nil, nil
}
