package groupset

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// backupTries is how often OpenBackup tries. With a very short event history, the versions at the
// chosen index can be discarded before the backup has pinned them.
const backupTries = 5

// OpenBackup pins the users and all groups, with every write acknowledged before the call. It needs a
// quorum. program names this build in the header.
func (s *Set) OpenBackup(ctx context.Context, program string) (*store.Backup, error) {
	users, err := s.Auth.Renew(ctx)
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	groups, err := s.Current(ctx)
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	return s.pin(groups, s.describe(users, program), func() (uint64, error) { return s.Keys.SettledIndex(ctx) })
}

// OpenLocalBackup pins the users and each group as far as this member has applied them. It is for a member that is cut off.
// So the backup may have a write of one group, and lack an earlier write of another.
func (s *Set) OpenLocalBackup(program string) (*store.Backup, error) {
	users, _ := s.Auth.Local()
	groups, _ := s.Running()
	info := s.describe(users, program)
	info.NoQuorum = true
	return s.pin(groups, info, func() (uint64, error) { return 0, nil })
}

// describe returns the header of a backup with the given users of both APIs.
func (s *Set) describe(users membership.AuthTables, program string) backup.Info {
	return backup.Info{
		ClusterID: s.Dir.Identity.ClusterID, Groups: len(s.Keys.Groups),
		Version: fmt.Sprintf("%.64s", program), // the header has one block
		Auth:    users.V2.Encode(), FlatAuth: users.V3.Encode(), Unified: users.V3.Unified, FoundedWithV3: s.Members.State.ClaimsV3(),
	}
}

// pin returns a backup of the groups. index chooses that of the tree.
func (s *Set) pin(groups []*Group, info backup.Info, index func() (uint64, error)) (*store.Backup, error) {
	b, err := s.pinTree(info, index)
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	b.CopyWith(s.CopyPinned)
	if v3 := groups[len(groups)-1].V3; v3 != nil {
		pinned, err := v3.Store.Export()
		if err != nil {
			b.Close()
			return nil, fmt.Errorf("cluster: backup: %w", err)
		}
		b.Include(pinned)
	}
	return b, nil
}

func (s *Set) pinTree(info backup.Info, index func() (uint64, error)) (_ *store.Backup, err error) {
	for try := 1; ; try++ {
		if info.Index, err = index(); err != nil {
			return nil, err
		}
		info.Time = time.Now()
		b, err := store.NewBackup(s.Keys.Stores(), info)
		var gone *store.Error
		if errors.As(err, &gone) && gone.Code == store.CodeEventIndexCleared && try < backupTries {
			continue
		}
		return b, err
	}
}
