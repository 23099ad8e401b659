package offline

import (
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// Owner returns the first name and the latest peer URLs of the member whose data is in dir. Each is empty if it is
// unknown, for example because the identity cannot be read. The member may be running.
func Owner(dir string) (name string, peerURLs []string) {
	id, err := datadir.LoadIdentity(dir)
	if id == nil || err != nil {
		return "", nil
	}
	for _, m := range slices.Concat(id.Contacts, id.Members) {
		if m.ID == id.MemberID {
			name = m.Name
			peerURLs = m.PeerURLs
		}
	}
	if len(id.PeerURLs) > 0 {
		peerURLs = id.PeerURLs
	}
	return name, peerURLs
}
