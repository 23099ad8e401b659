package treefile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"golang.org/x/text/encoding"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/flatten"
)

// Options say how to read a file.
type Options struct {
	Name       string // of the file; it suggests the syntax
	Layout     Layout // of the key space that the keys are for
	Syntax     string // one of Syntaxes; "" to go by the name and the content
	Document   int    // which of those that are not empty, from 1; 0 for the only one
	Plain      bool   // read a plain document, even if it looks like a dump or an export
	ListDigits int    // the names of list items get leading zeros up to this length
	Expand     bool   // resolve the references in a .env file

	KeepReferences bool // store those references as text, instead of rejecting the file
	SkipLeased     bool // leave out the keys of an export that have a lease or a session, instead of rejecting the file

	encoding encoding.Encoding // nil unless SetEncoding was called
	isLayer  bool              // see ParseLayer
	maxAhead int               // 0 for cli.MaxInputBytes; tests lower it
}

// File is what a file holds.
type File struct {
	Tree     *Tree
	Format   Format
	Warnings []string // about what cannot be stored as it is

	entries []flatten.Entry // of a layer
}

// loader collects the content of one file.
type loader struct {
	Options
	input readAhead
	nodes Builder
	root  string
	index uint64
	notes []note
	lists flatten.Lists

	entries []flatten.Entry // of a layer

	warnings []string
	unlisted int // warnings beyond maxWarnings
}

// maxWarnings is how many warnings about single names a file gets.
const maxWarnings = 50

func (l *loader) warnf(format string, args ...any) {
	if len(l.warnings) == maxWarnings {
		l.unlisted++
		return
	}
	l.warnings = append(l.warnings, fmt.Sprintf(format, args...))
}

// note is a warning about some keys.
type note struct {
	text, first string
	count       int
}

func (l *loader) note(key, text string) {
	if i := slices.IndexFunc(l.notes, func(n note) bool { return n.text == text }); i >= 0 {
		l.notes[i].count++
		return
	}
	l.notes = append(l.notes, note{text: text, first: key, count: 1})
}

// Parse reads a dump, an export or a plain document, each in JSON or YAML, or a file of settings.
// By default the text is UTF-8, or UTF-16 with a byte order mark.
func Parse(in io.Reader, o Options) (*File, error) {
	file, err := parse(in, o, yamlPieceBytes)
	if at, ok := errors.AsType[*json.SyntaxError](err); ok && strings.ContainsAny(at.Error(), "/,]}") {
		err = fmt.Errorf("%w; to allow // comments and trailing commas, add --syntax jsonc", err)
	}
	return file, err
}

func parse(in io.Reader, o Options, pieceBytes int) (*File, error) {
	l := &loader{Options: o, lists: flatten.Lists{}}
	l.input = readAhead{in: in, limit: cmp.Or(o.maxAhead, cli.MaxInputBytes)}
	in, err := l.toUTF8(&l.input)
	if err != nil {
		return nil, err
	}
	in, chosen, err := chooseSyntax(in, o)
	if err != nil {
		return nil, err
	}
	switch {
	case chosen != "env" && o.Expand && !o.isLayer:
		advice := "remove --expand"
		if chosen == "yaml" && o.Syntax == "" && syntaxOfExtension(strings.ToLower(o.Name)) == "" { // YAML is only the default
			advice += ", or add --syntax env if it is a .env file"
		}
		return nil, fmt.Errorf("--expand is only for .env files, and the file is read as %s; %s", chosen, advice)
	case chosen == "properties":
		return l.readSettings(in, l.decodeProperties)
	case chosen != "yaml" && o.Document > 1:
		return nil, fmt.Errorf("--document %d: the file is read as %s, which has only one document", o.Document, chosen)
	case chosen == "toml":
		return l.readSettings(in, decodeTOML)
	case chosen == "env":
		return l.readSettings(in, l.decodeEnv)
	case chosen == "jsonc":
		if in, err = standardizeJSON(in); err != nil {
			return nil, err
		}
		chosen = "json"
	}
	return l.readStream(in, chosen, pieceBytes)
}

// readStream reads JSON or YAML, which may be too large to hold as text.
func (l *loader) readStream(in io.Reader, chosen string, pieceBytes int) (_ *File, err error) {
	read := func(in io.Reader) syntax {
		if chosen == "json" {
			return jsonSyntax(in)
		}
		return yamlSyntax(in, pieceBytes, l.Document)
	}
	format := Plain
	if !l.Plain {
		var start replay // what it takes to tell the format is read twice
		if format, err = detect(read(io.TeeReader(in, &start))); err != nil {
			if chosen == "yaml" && l.Syntax == "" && syntaxOfExtension(l.Name) == "" && strings.Contains(err.Error(), "not YAML") {
				err = fmt.Errorf("%w; %s", err, syntaxAdvice)
			}
			return nil, err
		}
		in = io.MultiReader(&start.Buffers, in)
	}
	l.input.unlimited = format != Plain
	if err := read(in)(l.readerOf(format)); err != nil {
		if format != Plain && !format.IsDump() {
			err = fmt.Errorf("%w (read as %s)", err, format)
		}
		return nil, err
	}
	return l.file(format)
}

// replay keeps what is written to it until it is read. Unlike bytes.Buffer, it frees memory as it goes.
type replay struct{ net.Buffers }

// Write implements io.Writer.
func (r *replay) Write(p []byte) (int, error) {
	r.Buffers = append(r.Buffers, bytes.Clone(p))
	return len(p), nil
}

func (l *loader) readerOf(format Format) func(value) error {
	switch format {
	case Dump, V3Dump:
		return func(root value) error { return l.readDump(root, format) }
	case ConsulExport:
		return l.readConsul
	case EtcdV3Export:
		return l.readV3
	case EtcdV2Response:
		return l.readV2Response
	case EtcdV2Node:
		return l.readV2Root
	case EtcdV2List:
		return func(root value) error { return root.Items(l.readV2Item) }
	}
	return l.readPlain
}

func (l *loader) file(format Format) (*File, error) {
	f := &File{Format: format, entries: l.entries}
	var emptyDirs []string
	var err error
	switch {
	case l.Layout == V2:
		f.Tree, err = l.nodes.complete(l.root)
	case format.hasPaths():
		f.Tree, emptyDirs, err = l.nodes.v3Tree(Clean(l.root))
	default:
		f.Tree, _, err = l.nodes.v3Tree(l.root)
	}
	if err != nil {
		return nil, err
	}
	if format == Plain && !l.isLayer {
		l.warnOfConflicts(f.Tree)
	}
	f.Warnings = l.warnings
	if l.unlisted > 0 {
		f.Warnings = append(f.Warnings, fmt.Sprintf("and %d more", l.unlisted))
	}
	f.Tree.lists, f.Tree.listRoot = l.lists, "/"
	if (format == V3Dump) == (l.Layout == V3) { // an index says nothing about revisions
		f.Tree.Index = l.index
	}
	if len(emptyDirs) > 0 && !l.isLayer {
		f.Warnings = append(f.Warnings, emptyDirsWarning(emptyDirs))
	}
	for _, n := range l.notes {
		f.Warnings = append(f.Warnings, fmt.Sprintf("%s (%s, such as %q)", n.text, cli.Count(n.count, "key"), n.first))
	}
	return f, nil
}
