package v2api

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/nested"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// maxDocumentBytes bounds the whole keys and the values of a document. Its own size does not, because a long name
// is repeated in every key below it.
const maxDocumentBytes = 2 * maxSettingsBytes

// settingsDocument is the nodes that a PUT asks for, with all directories between them and its own.
type settingsDocument struct {
	prefix string
	nodes  map[string]*wantedNode
	bytes  int
}

type wantedNode struct {
	undo.Node
	named  bool // by the document itself, and not only as a part of a path
	filled bool // it is a directory with some contents
}

// parseSettingsDocument reads a JSON object as "witanctl load --plain" does.
func parseSettingsDocument(body []byte, dir store.Key) (*settingsDocument, error) {
	d := &settingsDocument{prefix: settingsPrefix(dir), nodes: map[string]*wantedNode{}}
	body = bytes.TrimPrefix(body, []byte("\ufeff")) // editors on Windows save JSON with a byte order mark
	err := nested.JSON(bytes.NewReader(body), "send the document as UTF-8")(func(root nested.Value) error {
		if root.Kind != nested.Mapping {
			return errors.New("it is not an object")
		}
		return nested.Naming{}.Walk(root, d.add)
	})
	if err == nil && d.has("view", "index", "exists", "values") { // with prune, it would replace every setting
		return nil, reply.NewV2Error(apierror.V2InvalidField, `the body is a whole response of GET /v2/settings; send only its "values"`)
	}
	if _, worded := errors.AsType[*reply.V2Error](err); err == nil || worded {
		return d, err
	}
	return nil, reply.V2Errorf(apierror.V2InvalidField,
		`cannot read the body: %.500s; send a JSON object such as {"db":{"host":"db1"}}, or use witanctl load for other formats`, err.Error())
}

func (d *settingsDocument) has(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return d.nodes[d.prefix+name] == nil })
}

func (d *settingsDocument) add(e nested.Entry) error {
	if e.Key == "/" {
		return nil
	}
	key := d.prefix + e.Key[1:]
	if strings.Count(key, "/") > store.MaxDepth {
		return nested.ErrorAt(e.Line, "it is nested too deeply: a key can have up to %d levels", store.MaxDepth)
	}
	if len(key) > store.MaxKeyBytes {
		return nested.ErrorAt(e.Line, "the key %.60q… is longer than %d bytes", key, store.MaxKeyBytes)
	}
	return d.insert(wantedNode{Node: undo.Node{Key: key, Value: e.Text, Dir: e.IsDir()}, named: true}, e.Line)
}

// insert adds a node and its parents.
func (d *settingsDocument) insert(n wantedNode, line int) error {
	switch known := d.nodes[n.Key]; {
	case known == nil:
	case known.named && n.named:
		return nested.ErrorAt(line, "%q occurs twice", n.Key)
	case known.Dir != n.Dir:
		return nested.ErrorAt(line, "%q is a directory and cannot also have a value", n.Key)
	default:
		known.named = known.named || n.named
		known.filled = known.filled || n.filled
		return nil
	}
	d.nodes[n.Key] = new(n)
	d.bytes += len(n.Key) + len(n.Value)
	if len(d.nodes) > maxSettingsNodes || d.bytes > maxDocumentBytes {
		return documentTooLarge("it has more than %d keys and directories, or more than %d MiB", maxSettingsNodes, maxSettingsBytes>>20)
	}
	if parent := parentOf(n.Key); len(parent) >= len(d.prefix) {
		return d.insert(wantedNode{Node: undo.Node{Key: parent, Dir: true}, filled: true}, line)
	}
	return nil
}

func parentOf(key string) string { return key[:strings.LastIndexByte(key, '/')] }

func documentTooLarge(format string, args ...any) error {
	rejected := tooLarge("the document cannot be written as one change, because "+format+"; use witanctl load, which takes several batches", args...)
	rejected.Message = "Document too large"
	return rejected
}
