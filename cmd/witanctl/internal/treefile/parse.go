package treefile

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/agefile"
	"github.com/witan-kv/witan/store/backup"
)

// Options say how to read a file.
type Options struct {
	Name       string // of the file; its extension tells JSON from YAML
	Layout     Layout // of the key space that the keys are for
	Syntax     string // "json" or "yaml"; "" to go by the name and the content
	Plain      bool   // read a plain document, even if it looks like a dump or an export
	ListDigits int    // the names of list items get leading zeros up to this length
}

// File is what a file holds.
type File struct {
	Tree     *Tree
	Format   Format
	Warnings []string // about what cannot be stored
}

// loader collects the content of one file.
type loader struct {
	Options
	nodes Builder
	root  string
	index uint64
	notes []note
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

// Parse reads a dump, an export or a plain document, each in JSON or YAML. The text is UTF-8, or
// UTF-16 with a byte order mark.
func Parse(in io.Reader, o Options) (*File, error) { return parse(in, o, yamlPieceBytes) }

func parse(in io.Reader, o Options, pieceBytes int) (*File, error) {
	in, isJSON, err := chooseSyntax(cli.TextReader(in), o)
	if err != nil {
		return nil, err
	}
	read := func(in io.Reader) syntax {
		if isJSON {
			return jsonSyntax(in)
		}
		return yamlSyntax(in, pieceBytes)
	}
	format := Plain
	if !o.Plain {
		var start replay // what it takes to tell the format is read twice
		if format, err = detect(read(io.TeeReader(in, &start))); err != nil {
			return nil, err
		}
		in = io.MultiReader(&start.Buffers, in)
	}
	l := &loader{Options: o}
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
		return func(root value) error { return root.items(l.readV2Item) }
	}
	return l.readPlain
}

func (l *loader) file(format Format) (*File, error) {
	f := &File{Format: format}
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
	if (format == V3Dump) == (l.Layout == V3) { // an index says nothing about revisions
		f.Tree.Index = l.index
	}
	if len(emptyDirs) > 0 {
		f.Warnings = append(f.Warnings, emptyDirsWarning(emptyDirs))
	}
	for _, n := range l.notes {
		f.Warnings = append(f.Warnings, fmt.Sprintf("%s (%s, such as %q)", n.text, cli.Count(n.count, "key"), n.first))
	}
	return f, nil
}

// jsonStart matches the start of what is meant as JSON, valid or not: brackets and a string, or a comment.
var jsonStart = regexp.MustCompile(`^\s*(//\s|/\*[\s*]|\{\s*(["}]|/[/*])|\[[\s\[]*(["\]]|/[/*]|\{\s*(["}]|/[/*])))`)

// otherExtensions are those of files that YAML would misread.
var otherExtensions = []string{".toml", ".ini", ".env", ".properties", ".hcl", ".xml", ".csv"}

// chooseSyntax tells JSON from YAML, and returns a reader of all of in. It never goes by whether
// JSON is valid unless the name says YAML: YAML accepts most broken JSON, with another meaning.
func chooseSyntax(in io.Reader, o Options) (all io.Reader, isJSON bool, _ error) {
	buffered := bufio.NewReaderSize(in, 64<<10)
	start, err := buffered.Peek(buffered.Size())
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	switch extension := strings.ToLower(filepath.Ext(o.Name)); {
	case bytes.HasPrefix(start, []byte(backup.Magic)):
		return nil, false, errors.New("it is a backup; use 'witanctl restore'")
	case agefile.IsEncrypted(start):
		return nil, false, errors.New("it is encrypted with age; for a backup use 'witanctl restore --identity', and pipe any other file from age -d")
	case bytes.IndexByte(start, 0) >= 0:
		return nil, false, errors.New("not text in UTF-8, or in UTF-16 with a byte order mark")
	case o.Syntax != "":
		return buffered, o.Syntax == "json", nil
	case jsonStart.Match(start) && (extension == ".yaml" || extension == ".yml"):
		data, err := io.ReadAll(buffered)
		return bytes.NewReader(data), json.Valid(data), err
	case jsonStart.Match(start):
		return buffered, true, nil
	case bytes.HasPrefix(start, []byte("format: "+dumpFormatPrefix)):
		return buffered, false, nil
	case slices.Contains(otherExtensions, extension):
		return nil, false, fmt.Errorf("only JSON and YAML are read, not %s; convert it, or add --syntax yaml if it is YAML", extension)
	default:
		return buffered, strings.HasPrefix(extension, ".json"), nil
	}
}
