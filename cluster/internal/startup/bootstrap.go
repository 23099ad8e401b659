package startup

import (
	"context"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
)

// createIdentity bootstraps or joins a cluster, and saves the identity in the empty data directory.
func createIdentity(ctx context.Context, c *Config) (id *datadir.Identity, err error) {
	if err := datadir.CheckNoData(c.DataDir); err != nil {
		return nil, err
	}
	switch c.Join {
	case JoinExisting:
		id, err = c.JoinExisting(ctx)
	case JoinAuto:
		id, err = c.JoinOrBootstrap(ctx)
	case JoinOnly:
		id, err = c.JoinOnly(ctx)
	default:
		id, err = c.Found(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := id.Save(c.DataDir); err != nil {
		return nil, err
	}
	return id, datadir.ForgetInstance(c.DataDir)
}

// discardRejectedInitialMember handles a process without data that started as an initial member, and was then
// rejected. The cluster may know it with other data, may have removed it, or may have another id.
//
// If the member may replace itself and its directory holds nothing of value, the directory is
// emptied and again is true.
func discardRejectedInitialMember(c *Config, openErr error) (again bool, err error) {
	if !isAny(openErr, peer.ErrForeignData, peer.ErrOtherCluster, membership.ErrExpelled) || c.Join != JoinAuto || !c.ReplaceLostSelf {
		return false, nil
	}
	if has, err := datadir.HasIdentity(c.DataDir); !has {
		return false, err
	}
	if again, err = offline.DiscardIfNeverLed(c.Offline); again {
		c.Logger.Warn().Err(openErr).Msg("starting over as a new member")
	} else if err == nil {
		c.Logger.Warn().Str("dir", c.DataDir).Msg("this member does not replace itself, because its data directory may hold keys; move it away to start over")
	}
	return again, err
}

// recallBootstrapID reads the bootstrap id from the stored log, if the identity lacks it. It must run
// before the replicas start, which would otherwise take messages from another bootstrap.
func (s *starter) recallBootstrapID() error {
	if s.id.BootstrapID != 0 || !s.id.Started {
		return nil
	}
	log, err := s.Groups.Host.ReadLog(s.id.MetaReplica())
	if err != nil {
		return err
	}
	past := membership.NewState(s.id)
	if _, err := past.Replay(log); err != nil {
		return err
	}
	s.Members.Directory.LearnBootstrapID(past.BootstrapID())
	return s.saveBootstrapID()
}

// saveBootstrapID stores the bootstrap id in the identity, once the member has learned it.
func (s *starter) saveBootstrapID() error {
	if s.id.BootstrapID != 0 {
		return nil
	}
	s.Members.Transport.Recheck() // learns the id from members that the table now knows, and drops other bootstraps
	bootstrapID := s.Members.Directory.BootstrapID()
	if bootstrapID == 0 {
		return nil
	}
	s.cfg.Log.Debug().Str("founding", peer.Target(bootstrapID)).Msg("the founding of the cluster is known")
	return s.dir.UpdateIdentity(func(id *datadir.Identity) { id.BootstrapID = bootstrapID })
}
