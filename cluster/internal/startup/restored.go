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
// refuses, because it has removed the others. A member that was restored as one of several cannot serve alone, so it
// records nothing, and starts as soon as the others are restored too.

func (s *starter) isRestored() bool { return s.id.Lineage != "" && len(s.id.Ancestors) == 0 }

// isRestoredAlone reports whether that rule applies. The table must be current.
func (s *starter) isRestoredAlone() bool {
	only, _ := s.Members.State.OnlyMember(s.id.MemberID)
	return s.isRestored() && only && len(s.Members.State.Table().Removed) == len(s.id.Removed)
}

// checkRestoredStart returns an error if this member comes from a restore, and must not begin to serve.
func (s *starter) checkRestoredStart(ctx context.Context) error {
	if s.cfg.Join == JoinOnly && s.isRestored() && isFounding(s.id) {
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
	return s.refuseRestore(s.cfg.CheckNoLiveCluster(ctx, s.id, minSize, s.cfg.Join == JoinOnly))
}

// watchForeignMembers stops this member if another cluster runs in place of its peers. That is how a member
// that was restored as one of several finds its live cluster.
func (s *starter) watchForeignMembers(ctx context.Context) {
	if err := s.rejections.Run(ctx); err != nil {
		s.Life.Fail(err)
	}
}

// refuseRestore adds advice to bootstrap.ErrRestoredBeside and records it. Other errors pass unchanged.
func (s *starter) refuseRestore(err error) error {
	if !errors.Is(err, bootstrap.ErrRestoredBeside) {
		return err
	}
	if errors.Is(err, bootstrap.ErrStray) { // it has no data that a record would protect
		return finalError{fmt.Errorf("%w; stop that member, and start this one again; then move that member's data directory aside, and start it, so that it joins", err)}
	}
	if s.Members.Directory.Published() {
		err = fmt.Errorf("%w; this member has served, so its data directory may hold writes that the other cluster lacks", err)
	}
	rejoin := "start again, and this member joins it"
	flag := "--join"
	if s.cfg.Join != JoinOnly {
		rejoin = "add this machine to that cluster again"
		flag = "--initial-cluster"
	}
	err = fmt.Errorf("%w; to keep both clusters, take the other out of %s; "+
		"to keep only this backup's data, stop all other members, move their data directories aside, and start this member and then those; "+
		"in both cases, first delete the file %s, which keeps this member from starting; "+
		"to keep only the other cluster, move the data directory %s aside and %s", err, flag, s.dir.RestoreRefusedPath(), s.cfg.DataDir, rejoin)
	return finalError{s.dir.RefuseRestore(err)}
}
