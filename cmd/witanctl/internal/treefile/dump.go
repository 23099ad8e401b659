package treefile

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/formats"
)

const (
	dumpFormatPrefix = "witan-dump/"
	dumpFormat       = formats.Dump
)

type dumpNode struct {
	Key      string `json:"key" yaml:"key"`
	Dir      bool   `json:"dir,omitempty" yaml:"dir,omitempty"`
	Value    string `json:"value,omitempty" yaml:"value,omitempty"`
	Encoding string `json:"encoding,omitempty" yaml:"encoding,omitempty"`
	TTL      int64  `json:"ttl,omitempty" yaml:"ttl,omitempty"`
}

func (n Node) dumpNode() dumpNode {
	d := dumpNode{Key: n.Key, Dir: n.Dir, Value: n.Value, TTL: n.TTL}
	if !utf8.ValidString(n.Value) {
		d.Value, d.Encoding = base64.StdEncoding.EncodeToString([]byte(n.Value)), "base64"
	}
	return d
}

// MarshalJSON encodes the node as in a dump: a value that is not UTF-8 is in base64.
func (n Node) MarshalJSON() ([]byte, error) { return compactJSON(n.dumpNode()), nil }

// readDump reads the fields of a dump. The index is written last: YAML that was cut short is often
// still valid, and is recognized by the missing index.
func (l *loader) readDump(root value) error {
	complete := false
	err := root.fields(func(name string, v value) (err error) {
		switch name {
		case "format":
			if v.text != dumpFormat {
				err = fmt.Errorf("the format %q needs a newer witanctl", v.text)
			}
		case "root":
			l.root, err = v.asText(name)
		case "nodes":
			err = v.items(l.readDumpNode)
		case "index":
			if l.index, err = strconv.ParseUint(v.text, 10, 64); err != nil {
				err = errorAt(v.line, `"index" must be a whole number`)
			}
			complete = true
		default:
			err = v.unknown(name)
		}
		return err
	})
	if err == nil && !complete {
		err = errors.New(`the dump is cut short: its last field, "index", is missing`)
	}
	return err
}

func (l *loader) readDumpNode(item value) error {
	n := nodeFields{record: record{line: item.line}}
	if err := item.fields(n.read); err != nil {
		return err
	}
	if err := n.finish(); err != nil {
		return err
	}
	return l.nodes.add(n.record)
}

// nodeFields collects the fields that a node has both in a dump and in an answer of the v2 API.
type nodeFields struct {
	record
	encoding string
}

// read is a visitor that refuses every other field.
func (n *nodeFields) read(name string, v value) (err error) {
	switch name {
	case "key":
		n.Key, err = v.asText(name)
	case "value":
		n.Value, err = v.asText(name)
	case "encoding":
		n.encoding, err = v.asText(name)
	case "dir":
		n.Dir, err = v.asBool(name)
	case "ttl":
		n.TTL, err = v.asInt(name)
	default:
		err = v.unknown(name)
	}
	return err
}

// finish decodes the value and cleans the key.
func (n *nodeFields) finish() error {
	if n.encoding != "" {
		data, err := base64.StdEncoding.DecodeString(n.Value)
		if err != nil || n.encoding != "base64" {
			return errorAt(n.line, "%q has an encoding, but is not valid base64", n.Key)
		}
		n.Value = string(data)
	}
	n.Key = Clean(n.Key)
	return nil
}

// DumpWriter writes a dump node by node.
type DumpWriter struct {
	out       *bufio.Writer
	yaml      bool
	separator string // before the next node in JSON
}

// NewDumpWriter starts a dump of the tree at root, in JSON or YAML.
func NewDumpWriter(out io.Writer, root string, asYAML bool) *DumpWriter {
	w := &DumpWriter{out: bufio.NewWriter(out), yaml: asYAML}
	if asYAML {
		fmt.Fprintf(w.out, "format: %s\nroot: %q\nnodes:\n", dumpFormat, root)
	} else {
		fmt.Fprintf(w.out, `{"format":%q,"root":%s,"nodes":[`, dumpFormat, compactJSON(root))
	}
	return w
}

// Add writes one node.
func (w *DumpWriter) Add(n Node) error {
	if w.yaml {
		_, err := w.out.Write(yamlItem(n.dumpNode()))
		return err
	}
	_, err := fmt.Fprintf(w.out, "%s\n  %s", w.separator, compactJSON(n))
	w.separator = ","
	return err
}

// Finish ends the dump with the index at which the tree was read.
func (w *DumpWriter) Finish(index uint64) error {
	if w.yaml {
		fmt.Fprintf(w.out, "index: %d\n", index)
	} else {
		fmt.Fprintf(w.out, "\n],\"index\":%d}\n", index)
	}
	return w.out.Flush()
}

// yamlItem encodes a node as a list item. The library's block style is easier
// to read, but does not keep all white space, so it is used only if it reads
// back the same and has no control character.
func yamlItem(n dumpNode) []byte {
	var back []dumpNode
	item, err := yaml.Marshal([]dumpNode{n})
	if err == nil && yaml.Unmarshal(item, &back) == nil && len(back) == 1 && back[0] == n &&
		!strings.ContainsAny(n.Key+n.Value, "\u0085\u2028\u2029") && !bytes.HasSuffix(item, []byte("\n...\n")) && cli.Escape(string(item)) == string(item) {
		return item
	}
	return fmt.Appendf(nil, "- {key: %q, dir: %t, value: %q, encoding: %q, ttl: %d}\n", n.Key, n.Dir, n.Value, n.Encoding, n.TTL)
}

// compactJSON leaves <, > and & readable, and no control character.
func compactJSON(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v) // strings and numbers cannot fail
	return cli.EscapeJSON(bytes.TrimSpace(b.Bytes()))
}
