package startup

import (
	"context"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
)

// A member that is restored beside its live cluster would acknowledge writes that the cluster never receives.
// So until it has a peer, it looks for that cluster at each start and while it serves, and records a refusal.
//
// The remains of a lost cluster must not stop its successor, so only a quorum counts. A recovered member never
// refuses, because it has removed the others.

func (s *starter) isRestored() bool { return s.id.Lineage != "" && len(s.id.Ancestors) == 0 }

// isRestoredAlone reports whether that rule applies. The table must be current.
func (s *starter) isRestoredAlone() bool {
	only, _ := s.Members.State.OnlyMember(s.id.MemberID)
	return s.cfg.GuardRestore && s.isRestored() && only && len(s.Members.State.Table().Removed) == len(s.id.Removed)
}

// checkRestoredStart returns an error if this member comes from a restore, and must not begin to serve.
func (s *starter) checkRestoredStart(ctx context.Context) error {
	if s.cfg.Join == joinOnly && s.isRestored() && isFounding(s.id) {
		return s.refuseRestore(s.cfg.CheckRestoredAlone(ctx, s.id))
	}
	// A dead machine must not delay the start. watchForRival finds a cluster that responds more slowly.
	ctx, cancel := context.WithTimeout(ctx, s.cfg.BriefTimeout())
	defer cancel()
	return s.checkNoLiveCluster(ctx, 1)
}

// checkNoLiveCluster returns an error if this member is restored and alone, and a cluster of at least minSize members serves.
func (s *starter) checkNoLiveCluster(ctx context.Context, minSize int) error {
	if !s.isRestoredAlone() {
		return nil
	}
	return s.refuseRestore(s.cfg.CheckNoLiveCluster(ctx, s.id, minSize, s.cfg.Join == joinOnly))
}

// watchForeignMembers stops this member if another cluster runs in place of its peers. That is how a member
// that was restored as one of several finds its live cluster.
func (s *starter) watchForeignMembers(ctx context.Context) {
	err := s.rejections.Run(ctx)
	if err == nil {
		return
	}
	guarded := s.cfg.GuardRestore && s.isRestored() && !s.id.Joined
	if guarded && errors.As(err, new(bootstrap.LiveClusterError)) {
		err = s.dir.RefuseRestore(fmt.Errorf("%w; the other cluster has a quorum, so this directory does not start again until you delete the file %s", err, s.dir.RestoreRefusedPath()))
	}
	s.Life.Fail(err)
}

// refuseRestore adds advice to bootstrap.ErrRestoredBeside and records it. Other errors pass unchanged.
func (s *starter) refuseRestore(err error) error {
	if !errors.Is(err, bootstrap.ErrRestoredBeside) {
		return err
	}
	if s.Members.Directory.Published() {
		err = fmt.Errorf("%w; this member has served, so its data directory may hold writes that the other cluster lacks", err)
	}
	rejoin := "start again, and this member joins it"
	flag := "--join"
	if s.cfg.Join != joinOnly {
		rejoin = "add this machine to that cluster again"
		flag = "--initial-cluster"
	}
	err = fmt.Errorf("%w; to keep the other cluster, move the data directory %s aside and %s; "+
		"to keep this backup's data instead, stop all other members, move their data directories aside, and start this member and then those; "+
		"to keep both, take the other out of %s", err, s.cfg.DataDir, rejoin, flag)
	if s.cfg.GuardRestore {
		err = s.dir.RefuseRestore(fmt.Errorf("%w; in the last two cases, also delete the file %s, which keeps this member from starting", err, s.dir.RestoreRefusedPath()))
	}
	return rivalError{err}
}
