package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// The overwrites take a little more than half of the small disk. With 1,280 MiB, a value has 1 MB.
const (
	smallDiskKeys       = 10
	smallDiskOverwrites = 680
	smallDiskValues     = 1342 // that fit on it

	smallDiskPatience = 2 * time.Minute
)

// smallDisk checks that a member with too little room for a snapshot costs the others no history, and that it comes
// back when the quorum needs it (v2) or after a compaction (v3).
type smallDisk struct {
	common
	mib, othersMiB int64
	v2             bool
}

func newSmallDisk() *smallDisk {
	return &smallDisk{
		common: common{
			name:    "small-disk",
			summary: "overwrite a few keys with half a disk of values while a member is away; it must come back",
			Config:  harness.Config{Members: 3, Groups: 1},
		},
		mib: 256,
		// Members that are short of space themselves cut their history, which would hide the fault.
		othersMiB: 1280,
		v2:        true,
	}
}

func (s *smallDisk) flags(f *flag.FlagSet) {
	f.Int64Var(&s.mib, "size", s.mib, "MiB of the disk of the member that is away, at most 1280; the values grow with it")
	f.Int64Var(&s.othersMiB, "others-size", s.othersMiB, "MiB of the other disks")
	f.BoolVar(&s.v2, "v2", s.v2, "test the v2 API")
}

func (s *smallDisk) execute(ctx context.Context, run *harness.Run) error {
	if s.Members < 3 {
		return errors.New("it needs three members or more")
	}
	if s.v2 {
		if err := s.executeV2(ctx, run); err != nil {
			return err
		}
	}
	if !s.V3 {
		return nil
	}
	return s.executeV3(ctx, run)
}

// boot starts a cluster for one API, because the history of the other would count against the disks.
func (s *smallDisk) boot(ctx context.Context, run *harness.Run, api string) (writer, away *procs.Member, _ error) {
	c := run.Config.Cluster()
	c.Dir = filepath.Join(c.Dir, api)
	for i := range c.Members {
		mib := s.othersMiB
		if i == c.Members-1 {
			mib = s.mib
		}
		if _, err := fault.MountNextDisk(run, &c, "tmpfs", mib<<20); err != nil {
			return nil, nil, err
		}
	}
	if err := run.Boot(ctx, c); err != nil {
		return nil, nil, err
	}
	return run.Cluster.Members[0], run.Cluster.Members[c.Members-1], nil
}

func (s *smallDisk) executeV2(ctx context.Context, run *harness.Run) error {
	writer, away, err := s.boot(ctx, run, "v2")
	if err != nil {
		return err
	}
	b := workload.NewBulk()
	set := func(ctx context.Context, key, value string) error { return b.Set(ctx, writer.Client, key, value) }
	err = s.overwriteWithout(ctx, run, away, set, func() error {
		for _, m := range run.Cluster.Members[s.Members/2 : s.Members-1] {
			if err := m.Stop(); err != nil {
				return err
			}
		}
		soon, cancel := context.WithTimeout(ctx, smallDiskPatience)
		defer cancel()
		return away.Ready(soon)
	})
	if err != nil {
		return err
	}
	return verifyBulk(ctx, run, b, away)
}

func (s *smallDisk) executeV3(ctx context.Context, run *harness.Run) error {
	writer, away, err := s.boot(ctx, run, "v3")
	if err != nil {
		return err
	}
	w, err := apiclient.DialV3(ctx, writer.Client, "")
	if err != nil {
		return err
	}
	defer w.Close()
	values := map[string]string{}
	var revision int64
	err = s.overwriteWithout(ctx, run, away, func(ctx context.Context, key, value string) error {
		values[key] = value
		put, err := w.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: []byte(value)})
		revision = put.GetHeader().GetRevision()
		return err
	}, func() error {
		_, err := w.Compact(ctx, &pb.CompactionRequest{Revision: revision})
		return err
	})
	if err != nil {
		return err
	}
	r, err := apiclient.DialV3(ctx, away.Client, "")
	if err != nil {
		return err
	}
	defer r.Close()
	listing, err := r.List(ctx, "", 0)
	if err != nil {
		return err
	}
	for _, kv := range listing.KVs {
		if values[kv.Key] == kv.Value {
			delete(values, kv.Key)
		}
	}
	for key := range values {
		run.Report.Violate(check.Violation{Check: "durable", Detail: key + " is not what was written"})
	}
	return nil
}

// overwriteWithout stops a member, overwrites the keys, and waits until that member has refused a snapshot. After cure it must serve.
func (s *smallDisk) overwriteWithout(ctx context.Context, run *harness.Run, away *procs.Member, set func(ctx context.Context, key, value string) error, cure func() error) error {
	if err := away.Stop(); err != nil {
		return err
	}
	run.Report.CountFault("away during overwrites")
	for n := range smallDiskOverwrites {
		key, value := fmt.Sprint("/_small/", n%smallDiskKeys), incompressibleValue(int(s.mib<<20/smallDiskValues))
		if err := run.Retry(ctx, harness.HealTimeout, func(ctx context.Context) error { return set(ctx, key, value) }); err != nil {
			return run.NotHealed(ctx, err)
		}
		run.Report.CountOp(history.OK)
	}
	if err := awaitRefusal(ctx, run, away); err != nil {
		return run.NotHealed(ctx, away.WithLog(err))
	}
	if err := cure(); err != nil {
		return run.NotHealed(ctx, away.WithLog(err))
	}
	if err := run.Heal(ctx); err != nil {
		return run.NotHealed(ctx, away.WithLog(err))
	}
	return nil
}

// awaitRefusal starts a member, and waits until two snapshots have not fitted. So the first has cut no history.
func awaitRefusal(ctx context.Context, run *harness.Run, m *procs.Member) error {
	tail, err := m.Tail()
	if err != nil {
		return err
	}
	if err := m.Start(); err != nil {
		return err
	}
	refusals := 0
	return run.Retry(ctx, smallDiskPatience, func(context.Context) error {
		lines, err := tail.Lines()
		if refusals += strings.Count(strings.Join(lines, "\n"), "a snapshot was refused"); refusals < 2 {
			return errors.Join(err, fmt.Errorf("%s has refused %d snapshots", m.Name, refusals))
		}
		return nil
	})
}
