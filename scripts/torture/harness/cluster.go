package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// ErrNotHealed aborts a run whose cluster did not recover. The violation is already in the report.
var ErrNotHealed = errors.New("the cluster did not recover")

// prepare gives the run a new cluster, and starts nothing.
func (r *Run) prepare(c procs.Config) error {
	cluster, err := procs.New(c)
	if err != nil {
		return err
	}
	r.Cluster, r.Endpoints = cluster, &Endpoints{}
	for _, m := range cluster.Members {
		r.Endpoints.Add(m.Client)
	}
	r.Defer(cluster.Close)
	return nil
}

// Boot starts a new cluster and waits until every member serves.
func (r *Run) Boot(ctx context.Context, c procs.Config) error {
	if err := r.limitClusterVersion(ctx, &c); err != nil {
		return err
	}
	if err := r.prepare(c); err != nil {
		return err
	}
	cluster := r.Cluster
	if r.Config.SelfReplace {
		for _, m := range cluster.Members {
			AllowSelfReplace(m)
		}
	}
	if err := cluster.Start(); err != nil {
		return err
	}
	if err := r.WaitReady(ctx); err != nil || cluster.Gateway == nil {
		return err
	}
	r.Endpoints.Gateway = cluster.Gateway.Client
	return cluster.Gateway.Start()
}

// BootSecure is like Boot, with mutual TLS on all ports and v2's authentication enabled. That
// closes v3 until it has users too.
func (r *Run) BootSecure(ctx context.Context, c procs.Config) error {
	flags, err := secure.Flags(c.Dir)
	if err != nil {
		return err
	}
	if c.Gateway {
		flags = append(flags, secure.GatewayFlags(c.Dir)...)
	}
	c.HTTPS, c.Extra = true, append(flags, c.Extra...)
	if c.Links != nil {
		c.Links.TLS = secure.PeerTLS()
	}
	r.Report.Scenario += " --secure"
	if err := r.Boot(ctx, c); err != nil {
		return err
	}
	return secure.EnableAuth(ctx, r.ClientURLs()[0])
}

// WaitReady waits up to StartTimeout until every member answers a quorum read, on each API that is tested.
func (r *Run) WaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.Allow(StartTimeout))
	defer cancel()
	if err := r.Cluster.Ready(ctx); err != nil || !r.Config.V3 {
		return err
	}
	return r.Cluster.ReadyV3(ctx)
}

// Restart starts a member and waits until it serves. If it does not, that is a liveness violation.
func (r *Run) Restart(ctx context.Context, m *procs.Member) error {
	begin := time.Now()
	if err := m.Start(); err != nil {
		return err
	}
	soon, cancel := context.WithTimeout(ctx, r.Allow(StartTimeout))
	defer cancel()
	if err := m.Ready(soon); err != nil {
		return r.NotHealed(ctx, err)
	}
	r.Report.SetFigure("recovery of last restart s", time.Since(begin).Seconds())
	return nil
}

// Heal starts the members that are down, resumes those that are paused, and waits until all serve.
func (r *Run) Heal(ctx context.Context) error {
	for _, m := range r.Cluster.Members {
		if m == r.LeftPaused {
			continue
		}
		if !m.Running() {
			if err := m.Start(); err != nil {
				return err
			}
		}
		if err := m.Resume(); err != nil {
			return err
		}
	}
	return r.WaitReady(ctx)
}

// NotHealed records err as a liveness violation and returns ErrNotHealed. If ctx has ended, it
// records nothing and returns the error of ctx.
func (r *Run) NotHealed(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	r.Report.Violate(check.Violation{Check: "liveness", Detail: err.Error()})
	return ErrNotHealed
}

// ClientURLs returns the client URLs of the current members.
func (r *Run) ClientURLs() []string {
	var out []string
	for _, m := range r.Subject.Members() {
		out = append(out, m.Client)
	}
	return out
}

// checkCrashes reports unexpected exits, and panics in the members' logs, as violations.
func (r *Run) checkCrashes() {
	if r.Cluster == nil || r.borrowed {
		return
	}
	lines, err := r.Cluster.Crashes()
	if err != nil {
		r.Report.MarkInconclusive("logs: %v", err)
	}
	for _, l := range lines {
		r.Report.Violate(check.Violation{Check: "log-file", Detail: l})
	}
}

// AllowSelfReplace sets the flags with which m, if it starts with an empty data directory, joins
// the cluster or replaces its former self without an operator.
func AllowSelfReplace(m *procs.Member) {
	m.State, m.Flags = "auto", []string{"--replace-lost-self"}
}

// Admin returns a client for the members API of m.
func Admin(m *procs.Member) apiclient.Admin {
	return apiclient.Admin{Base: m.Client, Timeout: adminTimeout}
}

// MemberID returns the ID under which list contains m, or "" if it does not.
func MemberID(list []apiclient.Member, m *procs.Member) string {
	for _, entry := range list {
		if slices.Contains(entry.PeerURLs, m.Peer) {
			return entry.ID
		}
	}
	return ""
}

// VotesEverywhere reports whether, according to m, id is a voter in every group and every group has
// one voter per member.
func (r *Run) VotesEverywhere(ctx context.Context, m *procs.Member, id string) bool {
	held, err := m.Replicas(ctx)
	if err != nil || len(held) <= r.Config.StoreGroups() {
		return false
	}
	for _, group := range held {
		if !slices.Contains(group.Voters, id) || len(group.Voters) != len(r.Cluster.Members) {
			return false
		}
	}
	return true
}
