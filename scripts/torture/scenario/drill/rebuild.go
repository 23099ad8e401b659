package drill

import (
	"context"
	"math"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// moveIn follows "v3 by snapshot" of docs/migrate.md, except that the clients keep running.
func (s *site) moveIn(ctx context.Context) error {
	file := s.file("snapshot.db")
	if err := s.witanctl(ctx, s.Cluster.Members[0], "snapshot", "save", file); err != nil {
		return err
	}
	if err := s.rebuild(ctx, file, "1000000"); err != nil {
		return err
	}
	if s.Config.Kind != procs.Witan { // etcd does not tell where it began, so a mirror may take a new write for a loss
		s.forgetMirrors()
	}
	if s.checkNumbers(ctx); s.seen[revision] > math.MaxInt32 {
		s.Report.Violatef("numbers", "revision %d after a planned move is too large for 32-bit tools", s.seen[revision])
	}
	return nil
}

// recoverSurvivor follows "Two machines" of docs/recovery.md.
func (s *site) recoverSurvivor(ctx context.Context) error {
	survivor, lost := s.Cluster.Members[0], s.Cluster.Members[1:]
	for _, m := range lost {
		if err := m.Kill(); err != nil {
			return err
		}
	}
	if err := survivor.Stop(); err != nil {
		return err
	}
	if s.Config.Kind != procs.Witan {
		survivor.Flags = []string{"--force-new-cluster"}
	} else if err := s.enter(ctx, s.Config.Binary, "recover", "--apply", survivor.DataDir); err != nil {
		return err
	}
	if err := s.start(ctx, survivor); err != nil {
		return err
	}
	s.checkNumbers(ctx) // before the joins cause elections
	s.checkPrograms(ctx, "on the survivor", nil)
	for _, m := range lost {
		if err := s.addAgain(ctx, survivor, m); err != nil {
			return err
		}
		if err := s.start(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// restoreBackup follows "Recover and restore" of docs/without-key.md, with a backup that lacks writes which all programs have seen.
func (s *site) restoreBackup(ctx context.Context) error {
	file := s.file("backup")
	if err := s.witanctl(ctx, s.Cluster.Members[0], "snapshot", "save", file); err != nil {
		return err
	}
	s.checkPrograms(ctx, "after the backup", nil)
	s.checkNumbers(ctx)
	if err := s.rebuild(ctx, file, ""); err != nil {
		return err
	}
	s.checkMirrorsStop(ctx)
	return nil
}
