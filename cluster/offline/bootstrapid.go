package offline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// checkOneBootstrap returns an error if directories with the same cluster id are of different
// bootstraps. Their indexes then mean different changes, and cannot be compared. The error describes
// each directory, so that the operator can choose.
func checkOneBootstrap(all []*Survivor) error {
	for _, a := range all {
		if i := slices.IndexFunc(all, a.contradicts); i >= 0 {
			var list strings.Builder
			for _, s := range all {
				list.WriteString("\n  " + s.describe())
			}
			return fmt.Errorf("cluster: %s is of %w than %s: it was founded twice with the same flags, and the two have different keys:%s\n"+
				"Nothing was changed. Move the directories of the unwanted founding away, and compare the others alone",
				all[i].Dir, peer.ErrOtherFounding, a.Dir, list.String())
		}
	}
	return nil
}

// contradicts reports whether other cannot be of the bootstrap of s. Without bootstrap ids, that shows
// when s knows the member of other by another data directory.
func (s *Survivor) contradicts(other *Survivor) bool {
	if s.Founding != 0 && other.Founding != 0 {
		return s.Founding != other.Founding
	}
	r, _ := s.open.meta.Record(other.Self.ID)
	return r.Instance != 0 && r.Instance != other.open.id.Instance
}

func (s *Survivor) describe() string {
	id := "not recorded"
	if s.Founding != 0 {
		id = peer.Target(s.Founding)
	}
	var names []string
	for _, st := range s.open.stores {
		names = append(names, topKeys(st)...)
	}
	slices.Sort(names)
	text := fmt.Sprintf("%s: member %s, founding %s, index of each group %d, first keys %q", s.Dir, s.Self.Name, id, s.Indexes, names[:min(len(names), shownKeys)])
	if s.Revision > 1 {
		text += fmt.Sprintf(", %d v3 keys at revision %d", s.FlatKeys, s.Revision)
	}
	return text
}

// topKeys returns the first few keys right below the root, as far as they can be read.
func topKeys(st *store.Store) (keys []string) {
	root, rejected := st.Read(store.Key{}, false)
	if rejected != nil {
		return nil
	}
	defer root.Tree.Close()
	for len(keys) < shownKeys {
		e, err := root.Tree.Next()
		if e == nil || err != nil {
			break
		}
		keys = append(keys, e.Node.Key.String())
	}
	return keys
}
