package v2api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/flatten"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// maxDocumentBytes bounds the whole keys and the values of a document. Its own size does not, because a long name
// is repeated in every key below it.
const maxDocumentBytes = 2 * maxSettingsBytes

// wholeFileAdvice names the way that changes nothing in a document (docs/settings.md).
const wholeFileAdvice = "to keep a file as it is, store it in one key with PUT /v2/keys/KEY?raw=true"

// settingsDocument is the nodes that a PUT asks for, with all directories between them and its own.
type settingsDocument struct {
	prefix  string
	nodes   map[string]*wantedNode
	lists   flatten.Lists
	renamed []renamedSetting
	bytes   int
}

// renamedSetting is a name that begins or ends with a slash, and the key that it has become.
type renamedSetting struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

type wantedNode struct {
	undo.Node
	named  bool // by the document itself, and not only as a part of a path
	filled bool // it is a directory with some contents
}

// parseSettingsDocument reads a JSON object as "witanctl load --plain" does. maxValueBytes only selects the advice
// in an error.
func parseSettingsDocument(body []byte, dir store.Key, maxValueBytes int) (*settingsDocument, error) {
	d := &settingsDocument{prefix: settingsPrefix(dir), nodes: map[string]*wantedNode{}, lists: flatten.Lists{}}
	fitsOneKey := len(body) > 0 && len(body) <= maxValueBytes
	body = bytes.TrimPrefix(body, []byte("\ufeff")) // editors on Windows save JSON with a byte order mark
	err := flatten.JSON(bytes.NewReader(body), "send the document as UTF-8")(func(root flatten.Value) error {
		if root.Kind != flatten.Mapping {
			return errors.New("it is not an object")
		}
		return flatten.Naming{}.Walk(root, d.add)
	})
	if err == nil && d.has("view", "index", "exists", "values") { // with prune, it would replace every setting
		return nil, reply.NewV2Error(apierror.V2InvalidField, `the body is a whole response of GET /v2/settings; send only its "values"`)
	}
	if _, worded := errors.AsType[*reply.V2Error](err); err == nil || worded {
		return d, err
	}
	cause := fmt.Sprintf("cannot read the body: %.500s; %s", err.Error(), cureFor(body))
	if fitsOneKey {
		cause += "; " + wholeFileAdvice
	}
	return nil, reply.NewV2Error(apierror.V2InvalidField, cause)
}

// cureFor says what to do about a body that is no document. "witanctl load" reads JSON by the same rules, so it
// helps only with other formats.
func cureFor(body []byte) string {
	const sendObject = `send a JSON object such as {"db":{"host":"db1"}}`
	text := bytes.TrimSpace(body)
	switch {
	case bytes.HasPrefix(text, []byte("\xff\xfe")), bytes.HasPrefix(text, []byte("\xfe\xff")):
		return "it is UTF-16, so convert it to UTF-8"
	case bytes.HasPrefix(text, []byte("{")):
		return "edit the document"
	case len(text) == 0, text[0] == '[', json.Valid(text):
		return sendObject
	}
	return sendObject + ", or use witanctl load if it is a YAML, TOML, .properties or .env file"
}

func (d *settingsDocument) has(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return d.nodes[d.prefix+name] == nil })
}

func (d *settingsDocument) add(e flatten.Entry) error {
	if e.Key == "/" {
		return nil
	}
	key := d.prefix + e.Key[1:]
	if strings.Count(key, "/") > store.MaxDepth {
		return flatten.ErrorAt(e.Line, "it is nested too deeply: a key can have up to %d levels", store.MaxDepth)
	}
	if len(key) > store.MaxKeyBytes {
		return flatten.ErrorAt(e.Line, "the key %.60q… is longer than %d bytes", key, store.MaxKeyBytes)
	}
	if e.StoredName() != e.Name {
		d.renamed = append(d.renamed, renamedSetting{Name: e.Name, Key: key})
		d.bytes += len(e.Name)
	}
	d.lists.Add(e)
	node := undo.Node{Key: key, Value: e.Text, Dir: e.IsDir()}
	return d.insert(wantedNode{Node: node, named: true}, e.Line)
}

// insert adds a node and its parents.
func (d *settingsDocument) insert(n wantedNode, line int) error {
	switch known := d.nodes[n.Key]; {
	case known == nil:
	case known.named && n.named:
		return flatten.ErrorAt(line, "%q occurs twice", n.Key)
	case known.Dir != n.Dir:
		return flatten.ErrorAt(line, "%q is a directory and cannot also have a value", n.Key)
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

// isInList reports whether a key is an item of one of the document's lists, or lies below such an item. The document
// need not have that item.
func (d *settingsDocument) isInList(key string) bool {
	_, found := d.lists.Find(key[len(d.prefix)-1:])
	return found
}

// isBelowValue reports whether the document has a value in place of a directory above key.
func (d *settingsDocument) isBelowValue(key string) bool {
	for dir := parentOf(key); dir != ""; dir = parentOf(dir) {
		if wanted := d.nodes[dir]; wanted != nil {
			return !wanted.Dir
		}
	}
	return false
}

func parentOf(key string) string { return key[:strings.LastIndexByte(key, '/')] }

func documentTooLarge(format string, args ...any) error {
	rejected := tooLarge("the document cannot be written as one change, because "+format+"; use witanctl load, which takes several batches", args...)
	rejected.Message = "Document too large"
	return rejected
}
