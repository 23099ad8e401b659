package access

import (
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/internal/v3auth"
)

// This file keeps a member with a cluster key closed, whatever its cluster has stored.

// onlyKeyHolder admits root by a certificate, and nobody else: root has no password, and nobody knows the key for tokens.
var onlyKeyHolder = &v3auth.Table{
	Version: 1, Since: 1, Enabled: true, Unified: true, TokenKey: []byte(rand.Text()),
	Users: map[string]v3auth.User{v3auth.Root: {Roles: []string{v3auth.Root}}},
}

// inForce returns the tables by which callers are judged. A member of an open cluster that is restarted with a cluster
// key needs a quorum to enable auth, but gives backups without a quorum.
func (g *Guard) inForce(stored tables) tables {
	if g.config.ClusterKey && stored.open() {
		stored.v3 = onlyKeyHolder
	}
	return stored
}

// CheckPeerURLs rejects the URLs at which a member would not have to show the cluster key.
func (g *Guard) CheckPeerURLs(urls []string) error {
	for _, u := range urls {
		if address, plain := strings.CutPrefix(u, "http://"); plain && g.config.ClusterKey {
			return fmt.Errorf("the peer URL %s has no TLS, which a cluster with a cluster key needs; write https://%s", u, address)
		}
	}
	return nil
}
