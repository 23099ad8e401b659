package treefile

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/formats"
)

const dumpFormatPrefix = "witan-dump/"

// dumpKinds has the format of each layout's dump, and the name of its last field.
var dumpKinds = [...]struct{ format, last string }{V2: {formats.Dump, "index"}, V3: {formats.DumpV3, "revision"}}

// DumpNode is a node in a dump.
type DumpNode struct {
	Key         string `json:"key"`
	KeyEncoding string `json:"keyEncoding,omitempty"`
	Dir         bool   `json:"dir,omitempty"`
	Value       string `json:"value,omitempty"`
	Encoding    string `json:"encoding,omitempty"`
	Lease       string `json:"lease,omitempty"`
	TTL         int64  `json:"ttl,omitempty"`
}

// DumpOf returns a node as a dump spells it.
func DumpOf(n Node) DumpNode {
	d := DumpNode{Dir: n.Dir, Lease: FormatLease(n.Lease), TTL: n.TTL}
	d.Key, d.KeyEncoding = encode(n.Key)
	d.Value, d.Encoding = encode(n.Value)
	return d
}

// encode returns data in base64 unless it is UTF-8.
func encode(data string) (text, encoding string) {
	if utf8.ValidString(data) {
		return data, ""
	}
	return base64.StdEncoding.EncodeToString([]byte(data)), "base64"
}

// FormatLease spells a lease in hexadecimal, as the command lease takes it. No lease is "".
func FormatLease(id int64) string {
	if id == 0 {
		return ""
	}
	return strconv.FormatInt(id, 16)
}

// JSON encodes a node as in a dump: a key or value that is not UTF-8 is in base64. It returns nil for no node.
func JSON(n *Node) json.RawMessage {
	if n == nil {
		return nil
	}
	return compactJSON(DumpOf(*n))
}

// DumpWriter writes a dump node by node.
type DumpWriter struct {
	out       *bufio.Writer
	yaml      bool
	last      string // the name of the last field
	separator string // before the next node in JSON
}

// NewDumpWriter starts a dump of the tree at root, in JSON or YAML.
func NewDumpWriter(out io.Writer, l Layout, root string, asYAML bool) *DumpWriter {
	w := &DumpWriter{out: bufio.NewWriter(out), yaml: asYAML, last: dumpKinds[l].last}
	encoding := ""
	if l == V3 {
		root, encoding = encode(root)
	}
	if asYAML {
		fmt.Fprintf(w.out, "format: %s\nroot: %q\n%snodes:\n", dumpKinds[l].format, root, optional("rootEncoding: %s\n", encoding))
	} else {
		fmt.Fprintf(w.out, `{"format":%q,"root":%s,%s"nodes":[`, dumpKinds[l].format, compactJSON(root), optional(`"rootEncoding":%q,`, encoding))
	}
	return w
}

// optional formats a field unless it is empty.
func optional(format, field string) string {
	if field == "" {
		return ""
	}
	return fmt.Sprintf(format, field)
}

// Add writes one node.
func (w *DumpWriter) Add(n Node) error {
	if w.yaml {
		_, err := w.out.Write(appendYAMLItem(w.out.AvailableBuffer(), DumpOf(n)))
		return err
	}
	_, err := fmt.Fprintf(w.out, "%s\n  %s", w.separator, JSON(&n))
	w.separator = ","
	return err
}

// Finish ends the dump with the index or revision at which the tree was read.
func (w *DumpWriter) Finish(index uint64) error {
	if w.yaml {
		fmt.Fprintf(w.out, "%s: %d\n", w.last, index)
	} else {
		fmt.Fprintf(w.out, "\n],%q:%d}\n", w.last, index)
	}
	return w.out.Flush()
}

// compactJSON leaves <, > and & readable, and no control character.
func compactJSON(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v) // strings and numbers cannot fail
	return cli.EscapeJSON(bytes.TrimSpace(b.Bytes()))
}
