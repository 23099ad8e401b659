package scenario

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// bootShape boots a cluster of a shape, apart from its disks. The voters bootstrap it, or with a key the first
// alone. The others join.
func bootShape(ctx context.Context, d *workload.Driver, c procs.Config, shape harness.Shape) error {
	var network fault.Network
	if slices.ContainsFunc(shape.Machines, func(m harness.Machine) bool { return m.Distance > 0 }) {
		network.Attach(d.Run, &c)
	}
	c.Members = shape.Voters
	c.FlagsOf = func(m *procs.Member) (flags []string) {
		if priority := shape.Machines[m.ID].Priority; priority != 0 {
			flags = append(flags, fmt.Sprint("--leader-priority=", priority))
		}
		if shape.Machines[m.ID].Archives {
			flags = append(flags, "--backup-continuous", "--backup-dir", filepath.Join(c.Dir, m.Name+".backups"))
		}
		return flags
	}
	boot := d.Boot
	if shape.Keyed {
		boot = d.BootKeyed
	}
	if err := boot(ctx, c); err != nil {
		return err
	}
	for i := len(d.Cluster.Members); i < len(shape.Machines); i++ {
		if err := joinMember(ctx, d.Run, !shape.Votes(i)); err != nil {
			return err
		}
	}
	if c.Links == nil {
		return nil
	}
	delays := links.Layer{}
	for _, a := range d.Cluster.Members {
		for _, b := range d.Cluster.Members {
			delays[links.Pair{From: a.Name, To: b.Name}] = links.Rule{Delay: shape.Delay(a.ID, b.ID)}
		}
	}
	network.AddLayer(delays)
	return network.LearnIDs(ctx, d.Cluster)
}

// joinMember adds a member, starts it, and waits until it serves.
func joinMember(ctx context.Context, run *harness.Run, learner bool) error {
	m, err := run.Cluster.Add()
	if err != nil {
		return err
	}
	m.Initial, m.State = run.Cluster.Initial(), "existing"
	err = run.Retry(ctx, harness.ConvergeTimeout, func(ctx context.Context) error {
		if ids, err := run.Cluster.IDs(ctx); err != nil || len(ids) == len(run.Cluster.Members) { // by an attempt that timed out
			return err
		}
		request := fmt.Sprintf(`{"peerURLs":[%q],"isLearner":%t}`, m.Peer, learner)
		return run.Cluster.Members[0].PostJSON(ctx, "/v3/cluster/member/add", request, new(json.RawMessage))
	})
	if err != nil {
		return err
	}
	run.Endpoints.Add(m.Client)
	return run.Heal(ctx)
}
