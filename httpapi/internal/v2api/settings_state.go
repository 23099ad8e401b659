package v2api

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// The size of the largest directory that /v2/settings serves.
const (
	maxSettingsNodes = 10_000  // keys and directories
	maxSettingsBytes = 2 << 20 // their names and values
)

// settingsState is a directory at one index. Requests share it, and change only holders.
type settingsState struct {
	index   uint64
	view    string
	body    []byte     // the response from "exists" on
	err     error      // in place of view and body
	changed *broadcast // woken when the directory may differ

	holders atomic.Int64
	share   budget.Share // has the memory of body until the last holder is done
}

func (st *settingsState) release() {
	if st.holders.Add(-1) == 0 {
		st.share.Close()
	}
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
		st.index, st.body = index, []byte(`"exists":false,"values":{}}`+"\n")
	case err != nil:
		return err
	case a.Tree == nil:
		return &store.Error{Code: store.CodeNotDir, Cause: scope.Key.String(), Index: a.Index}
	default:
		from.slots <- struct{}{}
		defer func() { <-from.slots }()
		body, err := encodeSettings(a.Tree, scope)
		if err != nil {
			return err
		}
		// Until here, the slots bound the memory.
		if len(body) > reply.Chunk && !st.share.Take(cap(body)) {
			return budget.ErrExhausted
		}
		st.body = body
	}
	sum := sha256.Sum256(st.body)
	st.view = hex.EncodeToString(sum[:16])
	return nil
}

// encodeSettings returns the body of a directory that exists. JSON cannot carry a name or a value that is not
// UTF-8, so such a key goes to the object "base64". An error instead would keep all other settings from their readers.
func encodeSettings(tree *store.Tree, scope store.Scope) ([]byte, error) {
	if _, err := tree.Select(store.Selection{Hidden: scope.Hidden}); err != nil {
		return nil, err
	}
	prefix := strings.TrimSuffix(scope.Key.String(), "/") + "/"
	text, binary := []byte(`"exists":true,"values":{`), []byte(nil)
	for nodes, size := 1, 0; ; nodes++ {
		e, err := tree.Next()
		if err != nil {
			return nil, err
		}
		if e == nil {
			break
		}
		name, value := strings.TrimPrefix(e.Node.Key.String(), prefix), e.Node.Value
		if size += len(name) + len(value) + e.Large; nodes > maxSettingsNodes || size > maxSettingsBytes {
			rejected := tooLarge("%s has more than %d keys and directories, or more than %d MiB of names and values; "+
				"follow a smaller directory, or use /v2/events", scope.Key, maxSettingsNodes, maxSettingsBytes>>20)
			rejected.Message = "Directory too large"
			return nil, rejected
		}
		if e.Large > 0 {
			if value, err = tree.Value(); err != nil {
				return nil, err
			}
		}
		switch encode := base64.StdEncoding.EncodeToString; {
		case e.Node.Dir:
		case utf8.ValidString(name) && utf8.ValidString(value):
			text = appendSetting(text, name, value)
		default:
			binary = appendSetting(binary, encode([]byte(name)), encode([]byte(value)))
		}
	}
	if binary != nil {
		text = append(append(text, `},"base64":{`...), binary...)
	}
	return append(text, "}}\n"...), nil
}

// appendSetting appends a field to those of a JSON object.
func appendSetting(b []byte, name, value string) []byte {
	if len(b) > 0 && b[len(b)-1] != '{' {
		b = append(b, ',')
	}
	return reply.AppendString(append(reply.AppendString(b, name), ':'), value)
}
