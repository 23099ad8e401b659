package treefile

import (
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// minImportTTL, in seconds, gives the owners of imported keys time to connect
// to the new cluster (docs/internals/v2-contract.md §6.7).
const minImportTTL = 300

// snapshotReader reads the tree of a snapshot. Fields such as ACL and Stats are etcd's own state.
type snapshotReader struct {
	loader
	hidden []string
	now    time.Time
}

// ParseEtcdSnapshot reads the JSON snapshot of etcd 0.4. It leaves out hidden
// nodes with a warning, except for those whose paths are listed in hidden.
func ParseEtcdSnapshot(in io.Reader, hidden []string, now time.Time) (*File, error) {
	s := snapshotReader{now: now}
	for _, key := range hidden {
		s.hidden = append(s.hidden, Clean(key))
	}
	found := false
	err := jsonSyntax(cli.TextReader(in))(func(root value) error {
		if root.Kind != mapping {
			return root.Skip()
		}
		return root.Fields(func(name string, v value) error {
			if name != "root" || v.Kind != mapping {
				return v.Skip()
			}
			found = true
			return s.readNode("", v)
		})
	})
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, errors.New("not a JSON snapshot of etcd 0.4; for a dump or an export use 'witanctl load'")
	}
	return s.file(etcdSnapshot)
}

func (s *snapshotReader) readNode(_ string, node value) error {
	r := record{line: node.Line}
	err := node.Fields(func(name string, v value) (err error) {
		switch {
		case name == "path":
			r.Key, err = v.AsText(name)
		case name == "value":
			r.Value, err = v.AsText(name)
		case name == "expiretime" && v.Kind != null:
			end, invalid := time.Parse(time.RFC3339, v.Text)
			if invalid != nil {
				return errorAt(v.Line, "ExpireTime is not a time in the format of RFC 3339")
			}
			if !end.IsZero() {
				r.TTL = min(max(int64(end.Sub(s.now).Seconds()), minImportTTL), maxTTL)
			}
		case name == "children" && v.Kind == mapping:
			r.Dir, err = true, v.Each(s.readNode)
		case name == "children" && v.Kind != null:
			err = errorAt(v.Line, "Children must be a map")
		default:
			err = v.Skip()
		}
		return err
	})
	if err != nil {
		return err
	}
	if r.Key = Clean(r.Key); !s.wants(r.Key) {
		s.note(r.Key, "hidden keys are left out unless --hidden names them")
		return nil
	}
	return s.nodes.add(r)
}

func (s *snapshotReader) wants(key string) bool {
	for ; key != "/" && !slices.Contains(s.hidden, key); key = path.Dir(key) {
		if strings.HasPrefix(path.Base(key), "_") {
			return false
		}
	}
	return true
}
