package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"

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
)

// smallDisk checks that the history leaves a member room for the snapshot that it needs to come back.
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
	if s.Members == 1 {
		return errors.New("it needs more than one member")
	}
	c := run.Config.Cluster()
	for i := range c.Members {
		mib := s.othersMiB
		if i == c.Members-1 {
			mib = s.mib
		}
		if _, err := fault.MountNextDisk(run, &c, "tmpfs", mib<<20); err != nil {
			return err
		}
	}
	if err := run.Boot(ctx, c); err != nil {
		return err
	}
	writer, away := run.Cluster.Members[0], run.Cluster.Members[c.Members-1]
	if s.v2 {
		b := workload.NewBulk()
		set := func(ctx context.Context, key, value string) error { return b.Set(ctx, writer.Client, key, value) }
		if err := s.overwriteWithout(ctx, run, away, set); err != nil {
			return err
		}
		if err := verifyBulk(ctx, run, b, away); err != nil {
			return err
		}
	}
	if !s.V3 {
		return nil
	}
	return s.executeV3(ctx, run, writer, away)
}

func (s *smallDisk) executeV3(ctx context.Context, run *harness.Run, writer, away *procs.Member) error {
	w, err := apiclient.DialV3(ctx, writer.Client, "")
	if err != nil {
		return err
	}
	defer w.Close()
	values := map[string]string{}
	err = s.overwriteWithout(ctx, run, away, func(ctx context.Context, key, value string) error {
		values[key] = value
		_, err := w.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: []byte(value)})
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

// overwriteWithout stops a member, overwrites the keys, and waits until that member serves again.
func (s *smallDisk) overwriteWithout(ctx context.Context, run *harness.Run, away *procs.Member, set func(ctx context.Context, key, value string) error) error {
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
	if err := run.Heal(ctx); err != nil {
		return run.NotHealed(ctx, away.WithLog(err))
	}
	return nil
}
