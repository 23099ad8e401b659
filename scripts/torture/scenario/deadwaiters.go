package scenario

import (
	"context"
	"errors"
	"flag"

	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// deadWaiters checks that a waiter loses its place soon after its machine or its member has died, and only then.
type deadWaiters struct{ common }

func newDeadWaiters() *deadWaiters {
	return &deadWaiters{common{
		name:    "dead-waiters",
		summary: "let the machines and the member of waiting clients die; only the living may get locks and jobs",
		Config:  harness.Config{Members: 3, Groups: 1},
	}}
}

func (*deadWaiters) flags(*flag.FlagSet) {}

func (s *deadWaiters) execute(ctx context.Context, run *harness.Run) error {
	if !s.Uses || s.Members == 1 {
		return errors.New("it needs --uses, and more than one member")
	}
	c := run.Config.Cluster()
	c.Gateway = true
	if err := run.Boot(ctx, c); err != nil {
		return err
	}
	clients, machine := workload.NewDriver(run), new(fault.ClientMachine)
	member, victim, gateway := run.Cluster.Members[1], run.Cluster.Members[2], run.Cluster.Gateway
	errs := []error{run.Retry(ctx, harness.StartTimeout, gateway.Ready)}
	start := func(name, url string, dialer apiclient.Dialer) *workload.Waiters {
		w, err := clients.StartWaiters(ctx, name, url, dialer)
		errs = append(errs, err)
		return w
	}
	orphans := start("member-dies", victim.Client, nil)
	dead := []*workload.Waiters{start("client-dies", member.Client, machine.Dial), start("client-of-gateway-dies", gateway.Client, machine.Dial)}
	living := []*workload.Waiters{start("client-lives", member.Client, nil), start("client-of-gateway-lives", gateway.Client, nil)}
	if err := errors.Join(append(errs, machine.LosePower(), victim.Kill())...); err != nil {
		return err
	}
	died := run.Now()
	run.Report.CountFault("kill")
	run.Report.CountFault("dead machine")
	if err := harness.Sleep(ctx, run.Allow(workload.AfterMemberDeath)); err != nil {
		return err
	}
	orphans.CheckDropped(ctx)
	if err := harness.Sleep(ctx, died+run.Allow(workload.AfterClientDeath)-run.Now()); err != nil {
		return err
	}
	for _, w := range dead {
		w.CheckDropped(ctx)
	}
	for _, w := range living {
		w.CheckServed(ctx)
	}
	return nil
}
