package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
)

// newIdentity makes the identity of an initial member.
func newIdentity(c *Config) (*datadir.Identity, error) {
	id := datadir.NewIdentity(datadir.NewInstance())
	id.Groups = c.Groups
	var ids []uint64
	for _, p := range c.InitialCluster {
		m := datadir.Member{ID: MemberID(p.URLs, c.Token), Name: p.Name, PeerURLs: slices.Sorted(slices.Values(p.URLs))}
		if slices.Contains(ids, m.ID) {
			return nil, fmt.Errorf("cluster: the initial cluster names the peer URLs of %q twice", p.Name)
		}
		ids = append(ids, m.ID)
		id.Members = append(id.Members, m)
		if p.Name == c.Name {
			id.MemberID = m.ID
		}
	}
	if id.MemberID == 0 {
		return nil, fmt.Errorf("cluster: couldn't find local name %q in the initial cluster configuration", c.Name)
	}
	id.ClusterID = clusterID(ids)
	id.FirstIndex = uint64(2*len(ids) + 1)
	slices.SortFunc(id.Members, func(a, b datadir.Member) int { return cmp.Compare(a.ID, b.ID) })
	return id, nil
}

// mistakenFounder handles a process without data that heard nothing of the
// others, set out to found a cluster, and was then told that it is a member
// that lost its data, or one that is removed (by an earlier try to replace itself, whose answer was
// lost), or that there is a cluster already. If it may replace itself, what it made meanwhile, which
// nobody has ever listened to, is thrown away, and again says to start over.
func mistakenFounder(c *Config, openErr error) (again bool, err error) {
	if !isAny(openErr, peer.ErrForeignData, peer.ErrOtherCluster, ErrExpelled) || c.Join != JoinAuto || !c.ReplaceLostSelf {
		return false, nil
	}
	id, err := datadir.LoadIdentity(c.DataDir)
	if err != nil || id == nil || id.Published || id.Joined {
		return false, err
	}
	c.Logger.Warn().Err(openErr).Msg("starting over as a new member")
	return true, datadir.Discard(c.DataDir)
}

// CertificatesDir is the folder of the data directory that holds self-signed certificates. It is
// kept when the data is discarded.
const CertificatesDir = datadir.CertificatesDir

// HasData reports whether a data directory belongs to a member.
func HasData(dir string) (bool, error) { return datadir.HasIdentity(dir) }
