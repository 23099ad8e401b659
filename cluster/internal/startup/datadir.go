package startup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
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
	etcdFolder := datadir.ReadEtcdFolder(dir)
	if err := etcdFolder.CheckUnchanged(ctx); err != nil {
		return err
	}
	if err := s.awaitEmptyPeers(ctx); err != nil {
		return err
	}
	if s.id, err = offline.PrepareStart(ctx, s.cfg.Offline, s.dir.Lock, s.cfg.ForceNewCluster); err != nil {
		return err
	}
	switch {
	case s.id == nil:
		s.id, err = createIdentity(ctx, s.cfg)
	case s.cfg.ForceNewCluster: // a new cluster may be forced from a copy
	case s.cfg.Join == JoinOnly && s.id.Started:
		err = s.cfg.CheckNotRunning(ctx, s.id, s.cfg.Contacts())
	default:
		if err = s.cfg.CheckNotRunning(ctx, s.id, nil); err == nil {
			err = s.cfg.CheckStillFounding(ctx, s.id)
		}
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
	if err := s.dir.CheckNotRejected(); err != nil { // after Save, which lets --force-new-cluster count again
		return err
	}
	if err := s.id.CheckRestoreNotRefused(dir); err != nil {
		return err
	}
	if err := etcdFolder.Record(); err != nil {
		return err
	}
	if err := datadir.KeepEtcdOut(dir); err != nil {
		return err
	}
	if s.id.Published {
		s.Restarts = datadir.RecordRestart(dir)
	}
	s.warnOfIgnoredFlags()
	s.cfg.Log.Info().Str("cluster", peer.Target(s.id.ClusterID)).Str("member", peer.Target(s.id.MemberID)).
		Str("name", s.cfg.Name).Int("groups", s.id.Groups).Bool("restart", s.id.Started).Msg("starting member")
	s.logWayBack()
	return nil
}

// awaitEmptyPeers holds the first start after "witan init --await-empty-peers".
func (s *starter) awaitEmptyPeers(ctx context.Context) error {
	marker := filepath.Join(s.cfg.DataDir, datadir.AwaitEmptyFile)
	if _, err := os.Stat(marker); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	id, err := datadir.LoadIdentity(s.cfg.DataDir)
	if err != nil {
		return err
	}
	if id != nil && !id.Started { // an earlier release ignores the marker, and may have served from this directory
		if err := s.cfg.AwaitEmptyContacts(ctx); err != nil {
			return err
		}
	}
	if err := os.Remove(marker); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}

// isFounding reports whether the cluster of a directory begins with this start. A restored cluster does too:
// its way back is the backup. It must be asked before the member is published.
func isFounding(id *datadir.Identity) bool { return !id.Published && !id.Joined }

// logWayBack tells the operator, before the stores are opened, that an earlier release still accepts the
// data directory. It warns unless this member keeps that way open.
func (s *starter) logWayBack() {
	required := s.id.Required()
	if isFounding(s.id) || required >= formats.Cluster {
		return
	}
	held := s.cfg.OfferedVersion <= required
	log := s.cfg.Log.With().Int("version", required).Int("supported", formats.Cluster).Bool("held", held).Logger()
	if held {
		log.Info().Msgf("this member can go back as far as release %s until all members support a newer cluster version; --max-cluster-version keeps that way open",
			formats.OldestRelease(required))
		return
	}
	log.Warn().Str("help", "to keep it open, start at least one member with "+upgrade.HoldSetting(required)).
		Msgf("the way back to releases before %s closes for good as soon as all members support a newer cluster version; on the last or only member, that is in this start",
			formats.OldestRelease(formats.Cluster))
}
