package cluster

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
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
		DataDir: c.DataDir, ReplaceLostSelf: c.ReplaceLostSelf, ElectionTimeout: c.ElectionTimeout,
		Dialer: c.dialer(), Listen: c.listenOnPeerPorts, Waiting: c.reportWaiting, Log: c.Logger.With().Str("component", "cluster").Logger(),
	}
}

// discardRefusedFounder handles a process without data that started as a founder, and was then
// refused. The cluster may know it with other data, may have removed it, or may have another id.
//
// If the member may replace itself and its directory holds nothing of value, the directory is
// emptied and again is true.
func discardRefusedFounder(c *Config, openErr error) (again bool, err error) {
	if !isAny(openErr, peer.ErrForeignData, peer.ErrOtherCluster, ErrExpelled) || c.Join != JoinAuto || !c.ReplaceLostSelf {
		return false, nil
	}
	if has, err := datadir.HasIdentity(c.DataDir); !has {
		return false, err
	}
	if again, err = offline.DiscardIfNeverLed(c.Offline()); again {
		c.Logger.Warn().Err(openErr).Msg("starting over as a new member")
	} else if err == nil {
		c.Logger.Warn().Str("dir", c.DataDir).Msg("this member does not replace itself, because its data directory may hold keys; move it away to start over")
	}
	return again, err
}

// recallFounding reads the founding id from the stored log, if the identity lacks it. It must run
// before the replicas start, which would otherwise take messages from another founding.
func (n *Node) recallFounding() error {
	if n.id.Founding != 0 || !n.id.Started {
		return nil
	}
	log, err := n.nh.ReadLog(n.id.MetaReplica())
	if err != nil {
		return err
	}
	past := membership.NewState(n.id)
	if _, err := past.Replay(log); err != nil {
		return err
	}
	n.peers.LearnFounding(past.Founding())
	return n.saveFounding()
}

// saveFounding stores the founding id in the identity, once the member has learned it.
func (n *Node) saveFounding() error {
	if n.id.Founding != 0 {
		return nil
	}
	n.transport.Recheck() // learns the id from members that the table now knows, and drops other foundings
	founding := n.peers.Founding()
	if founding == 0 {
		return nil
	}
	n.log.Info().Str("founding", peer.Target(founding)).Msg("the founding of the cluster is known")
	return n.updateIdentity(func(id *datadir.Identity) { id.Founding = founding })
}

// describeData tells other founders whether this member is empty.
func (n *Node) describeData() peer.Data {
	switch opened := n.life.Reached(lifecycle.OpeningLog); {
	case n.peers.Published() || n.peers.Founding() != 0 || len(n.id.Contacts) > 0:
		return peer.DataSome
	case n.id.Lineage != "":
		return peer.DataRestored
	case !opened && n.id.Boots > 1:
		return peer.DataUnread
	case opened && slices.ContainsFunc(n.keys.Stores(), func(st *store.Store) bool { _, applied := st.Position(); return applied > 0 }):
		return peer.DataSome
	}
	return peer.DataNone
}

// CertificatesDir is the folder of the data directory that holds self-signed certificates. It is
// kept when the data is discarded.
const CertificatesDir = datadir.CertificatesDir

// HasData reports whether a data directory belongs to a member.
func HasData(dir string) (bool, error) { return datadir.HasIdentity(dir) }
