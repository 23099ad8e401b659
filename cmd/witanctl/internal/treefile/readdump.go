package treefile

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/v2key"
)

// readDump reads the fields of a dump. The index or revision is written last: YAML that was cut short
// is often still valid, and is recognized by the missing field.
func (l *loader) readDump(root value, format Format) error {
	kind, readNode := dumpKinds[V2], l.readDumpNode
	if format == V3Dump {
		kind, readNode = dumpKinds[V3], l.readV3DumpNode
	}
	complete, rootEncoding := false, ""
	err := root.Fields(func(name string, v value) (err error) {
		switch {
		case name == "format":
			if v.Text != kind.format {
				err = fmt.Errorf("the format %q needs a newer witanctl", v.Text)
			}
		case name == "root":
			l.root, err = v.AsText(name)
		case name == "rootencoding" && format == V3Dump:
			rootEncoding, err = v.AsText(name)
		case name == "nodes":
			err = v.Items(readNode)
		case name == kind.last:
			if l.index, err = strconv.ParseUint(v.Text, 10, 64); err != nil {
				err = errorAt(v.Line, "%q must be a whole number", name)
			}
			complete = true
		default:
			err = v.Unknown(name)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case !complete:
		return fmt.Errorf("the dump is cut short: its last field, %q, is missing", kind.last)
	case !decode(&l.root, rootEncoding):
		return errEncoding(root.Line, l.root)
	}
	return nil
}

func (l *loader) readDumpNode(item value) error {
	n := nodeFields{record: record{line: item.Line}}
	if err := item.Fields(n.read); err != nil {
		return err
	}
	if err := n.finish(); err != nil {
		return err
	}
	return l.nodes.add(n.record)
}

func (l *loader) readV3DumpNode(item value) error {
	n := nodeFields{record: record{line: item.Line}}
	keyEncoding := ""
	err := item.Fields(func(name string, v value) (err error) {
		switch name {
		case "keyencoding":
			keyEncoding, err = v.AsText(name)
		case "lease":
			if n.Lease, err = strconv.ParseInt(v.Text, 16, 64); err != nil {
				err = errorAt(v.Line, `"lease" must be a hexadecimal number of at most 63 bits`)
			}
		default:
			err = n.read(name, v)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case !decode(&n.Key, keyEncoding), !decode(&n.Value, n.encoding):
		return errEncoding(n.line, n.Key)
	case n.Dir:
		return errorAt(n.line, "%q is a directory, and v3 has none", n.Key)
	case n.Lease != 0 && n.TTL == 0:
		return errorAt(n.line, `%q has a "lease" but no "ttl"`, n.Key)
	}
	if l.Layout == V2 && l.skipsContender(n.Key, n.Lease) {
		return nil
	}
	if l.Layout == V2 && !strings.HasPrefix(n.Key, "/") {
		l.note(n.Key, "keys get a slash at their start")
	}
	if l.Layout == V2 && n.Lease != 0 {
		l.note(n.Key, "v2 has no leases, so each key gets a TTL of its own")
	}
	return l.addV3(n.record)
}

// nodeFields collects the fields that a node has both in a dump and in a response of the v2 API.
type nodeFields struct {
	record
	encoding string
}

// read is a visitor that rejects every other field.
func (n *nodeFields) read(name string, v value) (err error) {
	switch name {
	case "key":
		n.Key, err = v.AsText(name)
	case "value":
		n.Value, err = v.AsText(name)
	case "encoding":
		n.encoding, err = v.AsText(name)
	case "dir":
		n.Dir, err = v.AsBool(name)
	case "ttl":
		n.TTL, err = v.AsInt(name)
	default:
		err = v.Unknown(name)
	}
	return err
}

// finish decodes the value and cleans the key.
func (n *nodeFields) finish() error {
	if !decode(&n.Value, n.encoding) {
		return errEncoding(n.line, n.Key)
	}
	if err := v2key.CheckWrite(n.Key); err != nil {
		return errorAt(n.line, "%v", err)
	}
	n.Key = Clean(n.Key)
	return nil
}

// decode is the inverse of encode. It leaves a text that is invalid as it is.
func decode(text *string, encoding string) (valid bool) {
	if encoding == "" {
		return true
	}
	data, err := base64.StdEncoding.DecodeString(*text)
	if valid = err == nil && encoding == "base64"; valid {
		*text = string(data)
	}
	return valid
}

func errEncoding(line int, key string) error {
	return errorAt(line, "%q has an encoding, but is not valid base64", key)
}
