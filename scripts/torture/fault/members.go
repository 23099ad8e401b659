package fault

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// queryTimeout bounds the requests of the nemesis to a member, which may be paused or partitioned.
const queryTimeout = 500 * time.Millisecond

// memberFaults change the membership while other faults are active.
func memberFaults() family {
	return family{
		name: "members",
		possible: func(c *harness.Config) error {
			switch {
			case c.Kind != procs.Witan:
				return errors.New("members join by themselves with witan only")
			case c.Members < 3:
				return errors.New("a lone member cannot be replaced")
			}
			return nil
		},
		kinds: []kind{
			{name: "replace", weight: 3, low: time.Second, high: 3 * time.Second, inject: injectReplace},
			{name: "join-leave", weight: 3, low: 2 * time.Second, high: 6 * time.Second, inject: injectJoinLeave},
		},
	}
}

// injectReplace wipes the disk of a member, which must then replace itself under a new ID.
func injectReplace(ctx context.Context, nem *Nemesis) (healFunc, error) {
	if nem.recovering != nil {
		return nil, errSkipped
	}
	m, err := nem.reserve("replace")
	if err != nil {
		return nil, err
	}
	old, err := ownID(ctx, m)
	if err != nil || old == "" { // the member is starting or partitioned
		nem.release(m)
		return nil, errSkipped
	}
	nem.Logf("%s loses its disk", m.Name)
	if err := m.Kill(); err != nil {
		return nil, err
	}
	nem.recovering = m
	if err := RestartEmpty(nem.Run, m); err != nil {
		return nil, err
	}
	return func(ctx context.Context) error {
		id, err := ownID(ctx, m)
		if err != nil || id == "" || id == old || !nem.VotesEverywhere(ctx, m, id) {
			return errNotYet
		}
		if nem.network != nil {
			nem.network.known = 0 // the links must learn the new ID
		}
		nem.recovering = nil
		nem.release(m)
		return nil
	}, nil
}

// injectJoinLeave starts an extra member that joins by itself. Healing removes it again.
func injectJoinLeave(ctx context.Context, nem *Nemesis) (healFunc, error) {
	if nem.extraMember != nil || nem.recovering != nil {
		return nil, errSkipped
	}
	m, err := nem.Cluster.Add()
	if err != nil {
		return nil, err
	}
	m.Initial = nem.Cluster.Initial()
	harness.AllowSelfReplace(m)
	nem.Logf("%s joins", m.Name)
	nem.extraMember, nem.busy[m] = m, "join-leave"
	if err := m.Start(); err != nil {
		return nil, err
	}
	var id string
	return func(ctx context.Context) error {
		if id == "" {
			known, err := ownID(ctx, m)
			if err != nil || known == "" || !nem.VotesEverywhere(ctx, m, known) {
				return errNotYet
			}
			id = known
		}
		return nem.removeExtraMember(ctx, m, id)
	}, nil
}

// removeExtraMember removes m from the cluster and waits for its process to exit by itself.
func (nem *Nemesis) removeExtraMember(ctx context.Context, m *procs.Member, id string) error {
	host := nem.Cluster.Members[nem.rng.IntN(nem.Config.Members)]
	v, err := apiclient.Admin{Base: host.Client, Timeout: 2 * queryTimeout}.Remove(ctx, id)
	if err != nil || (v.Status != http.StatusNoContent && v.Status != http.StatusGone) {
		return errNotYet
	}
	soon, cancel := context.WithTimeout(ctx, 4*queryTimeout)
	defer cancel()
	if _, err := m.WaitExit(soon); err != nil {
		return errNotYet
	}
	nem.Logf("%s has left", m.Name)
	nem.Cluster.Drop(m)
	nem.release(m)
	nem.extraMember = nil
	return m.Wipe()
}

// ownID returns the ID under which m lists itself.
func ownID(ctx context.Context, m *procs.Member) (string, error) {
	list, err := apiclient.Admin{Base: m.Client, Timeout: queryTimeout}.Members(ctx)
	return harness.MemberID(list, m), err
}

// RestartEmpty wipes the data of a member that is down and starts it so that it replaces itself. It
// does not wait until the member serves.
func RestartEmpty(run *harness.Run, m *procs.Member) error {
	run.Logf("%s starts over with an empty disk", m.Name)
	if err := m.Wipe(); err != nil {
		return err
	}
	if isLastOldMember(run.Cluster, m) { // the cluster version can rise before m has joined again
		run.Logf("upgrade %s", m.Name)
		m.Upgrade()
	}
	m.Initial = run.Cluster.Initial()
	harness.AllowSelfReplace(m)
	return m.Start()
}
