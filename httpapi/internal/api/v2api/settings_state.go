package v2api

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// The size of the largest directory that /v2/settings serves.
const (
	maxSettingsNodes = 10_000  // keys and directories
	maxSettingsBytes = 2 << 20 // their names and values
)

// missingSettings is the body of a directory that does not exist.
const missingSettings = `"exists":false,"values":{}}` + "\n"

// settingsState is a directory at one index. Requests share it, and do not change it.
type settingsState struct {
	index uint64
	view  string
	body  []byte // the response from "exists" on
	err   error  // in place of view and body

	watcher *watch.Watcher // open for as long as the state is the latest
	changed *broadcast     // woken when the directory may differ
}

// read fills the state from the member's own copy.
//
// The view is a hash of the body, which has the names in the store's order and nothing about indexes or TTLs. A
// change of the encoding would change all views, and so wake every client once for each switch between releases.
func (st *settingsState) read(from *settingsDirs, scope store.Scope) error {
	a, err := from.unchecked.Get(from.config.Closing, cluster.Read{Key: scope.Key, Recursive: true})
	defer closeTree(a)
	st.index = a.Index
	switch index, missing := missingAt(err); {
	case missing:
		st.index, st.body = index, []byte(missingSettings)
	case err != nil:
		return err
	case a.Tree == nil:
		return &store.Error{Code: store.CodeNotDir, Cause: scope.Key.String(), Index: a.Index}
	default:
		from.slots <- struct{}{}
		defer func() { <-from.slots }()
		encoder := newSettingsEncoder(scope.Key)
		if err := walkSettings(a.Tree, scope, encoder.add); err != nil {
			return err
		}
		st.body = encoder.finish()
	}
	st.view = viewOf(st.body)
	return nil
}

func viewOf(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:16])
}

// settingsPrefix returns what the keys in a directory begin with.
func settingsPrefix(dir store.Key) string { return strings.TrimSuffix(dir.String(), "/") + "/" }

// walkSettings visits the nodes below a directory, and fails if they exceed the limits.
func walkSettings(tree *store.Tree, scope store.Scope, visit func(undo.Node)) error {
	if _, err := tree.Select(store.Selection{Hidden: scope.Hidden}); err != nil {
		return err
	}
	prefix := settingsPrefix(scope.Key)
	for nodes, size := 1, 0; ; nodes++ {
		e, err := tree.Next()
		if err != nil || e == nil {
			return err
		}
		n := undoNode(&e.Node)
		size += len(n.Key) - len(prefix) + len(n.Value) + e.Large
		if nodes > maxSettingsNodes || size > maxSettingsBytes {
			rejected := tooLarge("%s has more than %d keys and directories, or more than %d MiB of names and values; "+
				"follow a smaller directory, or use /v2/events; to write, use witanctl load", scope.Key, maxSettingsNodes, maxSettingsBytes>>20)
			rejected.Message = "Directory too large"
			return rejected
		}
		if e.Large > 0 {
			if n.Value, err = tree.Value(); err != nil {
				return err
			}
		}
		visit(n)
	}
}

// settingsEncoder builds the body of a directory that exists. JSON cannot carry a name or a value that is not
// UTF-8, so such a key goes to the object "base64". An error instead would keep all other settings from their readers.
type settingsEncoder struct {
	prefix       string
	text, binary []byte
}

func newSettingsEncoder(dir store.Key) *settingsEncoder {
	return &settingsEncoder{prefix: settingsPrefix(dir), text: []byte(`"exists":true,"values":{`)}
}

// add takes the next node in the store's order.
func (e *settingsEncoder) add(n undo.Node) {
	name := n.Key[len(e.prefix):]
	switch encode := base64.StdEncoding.EncodeToString; {
	case n.Dir:
	case utf8.ValidString(name) && utf8.ValidString(n.Value):
		e.text = appendSetting(e.text, name, n.Value)
	default:
		e.binary = appendSetting(e.binary, encode([]byte(name)), encode([]byte(n.Value)))
	}
}

func (e *settingsEncoder) finish() []byte {
	if e.binary != nil {
		e.text = append(append(e.text, `},"base64":{`...), e.binary...)
	}
	return append(e.text, "}}\n"...)
}

// appendSetting appends a field to those of a JSON object.
func appendSetting(b []byte, name, value string) []byte {
	if len(b) > 0 && b[len(b)-1] != '{' {
		b = append(b, ',')
	}
	return reply.AppendString(append(reply.AppendString(b, name), ':'), value)
}
