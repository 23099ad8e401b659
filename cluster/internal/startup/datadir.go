package startup

import (
	"context"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
)

// claimDataDir locks the data directory, loads or creates the member's identity, and counts this
// start.
func (s *starter) claimDataDir(ctx context.Context) error {
	s.cfg.Waiting("it opens its data directory")
	dir := s.cfg.DataDir
	err := datadir.Create(dir)
	if err != nil {
		return err
	}
	if s.dir.Lock, err = datadir.LockDir(dir); err != nil {
		return err
	}
	datadir.WarnIfReadable(dir, s.cfg.Log)
	if err := datadir.CheckNotRestoring(dir); err != nil {
		return err
	}
	if s.id, err = offline.PrepareStart(ctx, s.cfg.Offline, s.dir.Lock, s.cfg.ForceNewCluster); err != nil {
		return err
	}
	switch {
	case s.id == nil:
		s.id, err = createIdentity(ctx, s.cfg)
	case !s.cfg.ForceNewCluster: // a new cluster may be forced from a copy
		err = s.cfg.CheckNotRunning(ctx, s.id)
	}
	if err != nil {
		return err
	}
	s.dir.Identity = s.id
	s.id.Boots++
	s.id.PeerURLs = s.cfg.PeerURLs
	if err := s.id.Save(dir); err != nil {
		return err
	}
	s.warnOfIgnoredFlags()
	s.cfg.Log.Info().Str("cluster", peer.Target(s.id.ClusterID)).Str("member", peer.Target(s.id.MemberID)).
		Str("name", s.cfg.Name).Int("groups", s.id.Groups).Bool("restart", s.id.Started).Msg("starting member")
	s.logWayBack()
	return nil
}

// logWayBack tells the operator, before the stores are opened, that an earlier release still accepts the
// data directory, and for how long.
func (s *starter) logWayBack() {
	required := s.id.Required()
	if !s.id.Started || required >= formats.Cluster {
		return
	}
	s.cfg.Log.Info().Int("version", required).Int("supported", formats.Cluster).Bool("held", s.cfg.OfferedVersion <= required).
		Msgf("this member can go back to release %s until all members support a newer cluster version; --max-cluster-version keeps that way open",
			formats.OldestRelease(required))
}
