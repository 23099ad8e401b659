package offline

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/util/durable"
)

// Found creates the data directory of the only member of a new, empty cluster. The cluster begins with auth
// enabled for both APIs, and with one user, root, whose password has the bcrypt hash rootHash. Its ids are
// random, and c.InitialCluster is ignored. c.DataDir must be unused, as for Restore.
func Found(c Config, rootHash string) error {
	if err := c.checkVersionLimit("init"); err != nil {
		return err
	}
	c.InitialCluster, c.Token = []bootstrap.Peer{{Name: c.Name, URLs: c.PeerURLs}}, rand.Text()
	if err := c.validate("init"); err != nil {
		return err
	}
	id, err := c.bootstrap().InitialMemberIdentity()
	if err != nil {
		return err
	}
	id.FirstVersion, id.V3Auth = firstVersion, new(v3auth.Table)
	id.PeerURLs = c.PeerURLs // where a clone of this directory finds the original
	id.Require(id.FirstVersion)
	for !id.V3Auth.Enabled {
		if id.V3Auth, err = id.V3Auth.Apply(id.V3Auth.NextToEnable(rootHash)); err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	lock, err := lockUnused(c.DataDir, "init")
	if err != nil {
		return err
	}
	if c.AwaitEmptyPeers { // before the identity, without which the directory founds nothing
		err = durable.WriteFile(filepath.Join(c.DataDir, datadir.AwaitEmptyFile), nil)
	}
	if err == nil {
		err = id.Save(c.DataDir)
	}
	return errors.Join(err, lock.Close())
}
