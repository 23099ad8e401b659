package treefile

import (
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"
	"time"
)

// minImportTTL, in seconds, gives the owners of imported keys time to connect
// to the new cluster (docs/internals/v2-contract.md §6.7).
const minImportTTL = 300

type snapshotNode struct {
	Path, Value string
	ExpireTime  time.Time
	Children    map[string]snapshotNode // nil for a key
}

// ParseEtcdSnapshot reads the JSON snapshot of etcd 0.4. It leaves out hidden
// nodes, except for those whose paths are listed in hidden.
func ParseEtcdSnapshot(data []byte, hidden []string, now time.Time) (*Tree, error) {
	var snapshot struct{ Root *snapshotNode }
	if err := json.Unmarshal(data, &snapshot); err != nil || snapshot.Root == nil {
		return nil, errors.New("not a JSON snapshot of etcd 0.4; for a dump use 'witanctl load'")
	}
	t := New("/")
	var visit func(s snapshotNode, wanted bool) error
	visit = func(s snapshotNode, wanted bool) (err error) {
		n := Node{Key: Clean(s.Path), Value: s.Value, Dir: s.Children != nil}
		if !s.ExpireTime.IsZero() {
			n.TTL = max(int64(s.ExpireTime.Sub(now).Seconds()), minImportTTL)
		}
		listed := slices.ContainsFunc(hidden, func(h string) bool { return Clean(h) == n.Key })
		if wanted = listed || wanted && !strings.HasPrefix(path.Base(n.Key), "_"); wanted {
			err = t.add(n)
		}
		for _, child := range s.Children {
			err = errors.Join(err, visit(child, wanted))
		}
		return err
	}
	return t, visit(*snapshot.Root, true)
}
