package cluster

import (
	"context"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
)

// createIdentity founds or joins a cluster, and saves the identity in the empty data directory.
func createIdentity(ctx context.Context, c *Config) (id *datadir.Identity, err error) {
	if err := datadir.CheckNoData(c.DataDir); err != nil {
		return nil, err
	}
	switch b := c.bootstrap(); c.Join {
	case JoinExisting:
		id, err = b.JoinExisting(ctx)
	case JoinAuto:
		id, err = b.JoinOrFound(ctx)
	default:
		id, err = b.Found(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := id.Save(c.DataDir); err != nil {
		return nil, err
	}
	return id, datadir.ForgetInstance(c.DataDir)
}

func (c *Config) bootstrap() *bootstrap.Config {
	return &bootstrap.Config{
		Name: c.Name, PeerURLs: c.AdvertisePeerURLs, InitialCluster: c.InitialCluster, Token: c.Token, Groups: c.Groups,
		DataDir: c.DataDir, ReplaceLostSelf: c.ReplaceLostSelf, ClusterExists: c.clusterExists, ElectionTimeout: c.ElectionTimeout,
		Dialer: c.dialer(), Waiting: c.reportWaiting, Log: c.Logger.With().Str("component", "cluster").Logger(),
	}
}

// discardRefusedFounder handles a process without data that reached no other member, started as a
// founder, and was then refused. The cluster may know it with other data, may have removed it (in
// an earlier attempt at replacement whose answer was lost), or may have another id.
//
// If the member may replace itself, the data directory is emptied and again is true. That is safe
// because no other member has accepted anything from this directory.
func discardRefusedFounder(c *Config, openErr error) (again bool, err error) {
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
