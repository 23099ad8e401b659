package provision

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/util/shell"
)

// foundCluster prepares the data directory of the first member of a new cluster, whose only user is root.
// c must be validated. It overwrites nothing, and stores only a hash of the password.
func foundCluster(c *config.Config, call *command.Call, rootPassword string, awaitEmptyPeers bool) error {
	// offline.Found rejects such a directory too, but its advice to empty it would lead to a second cluster.
	// It also reports a directory that cannot be read.
	if hasData, _ := cluster.HasData(c.DataDir); hasData {
		return fmt.Errorf("the data directory %s is not empty: it already belongs to a cluster, so skip init and start the member. "+
			"If that cluster has no cluster key, see docs/without-key.md#giving-a-cluster-a-key. "+
			"To create a separate, empty cluster, pass another --data-dir", shell.Quote(c.AbsDataDir()))
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(rootPassword), c.BcryptCost)
	if err != nil {
		return fmt.Errorf("root's password: %w", err)
	}
	node := c.Node(call.Version, 0, zerolog.Nop())
	founder := node.Offline()
	founder.AwaitEmptyPeers = awaitEmptyPeers
	return c.CreateDataDir(call.Stderr, func() error { return offline.Found(founder, string(hash)) })
}

// joinProbeTimeout is how long init waits for a machine of --join, which need not exist yet.
const joinProbeTimeout = 3 * time.Second

// checkNoCluster returns an error if a member with the cluster key runs at an address of --join.
func checkNoCluster(ctx context.Context, c *config.Config) error {
	credentials, err := tlsconn.Load(c.PeerTLS(zerolog.Nop()))
	if err != nil {
		return fmt.Errorf("TLS for peers: %w", err)
	}
	asking, cancel := context.WithTimeout(ctx, joinProbeTimeout)
	defer cancel()
	running := make([]error, len(c.Join))
	var wg sync.WaitGroup
	for i, u := range c.JoinURLs() {
		wg.Go(func() {
			if d, err := (peer.Dialer{TLS: credentials}).Describe(asking, u); err == nil && len(d.Members) > 0 {
				running[i] = fmt.Errorf("a cluster with this key runs already, at %s, and init would found a second one; "+
					"skip init and start the member, which joins that cluster", u)
			}
		})
	}
	wg.Wait()
	return cmp.Or(context.Cause(ctx), cmp.Or(running...))
}
