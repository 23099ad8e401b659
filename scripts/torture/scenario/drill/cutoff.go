package drill

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// startCutOff restarts the member that Patroni uses, and keeps it from its peers. The others have a quorum, so the
// programs must go on with them.
func (s *site) startCutOff(ctx context.Context) error {
	m := s.patronisMember()
	if _, err := s.listMembers(ctx, m); err != nil { // the network needs the ids
		return err
	}
	s.Logf("%s restarts, and cannot reach its peers", m.Name)
	// With its default loop of ten seconds Patroni sleeps through a restart. Ours is faster, and so is paused.
	if err := errors.Join(s.patroni.process.Signal(syscall.SIGSTOP), m.Stop()); err != nil {
		return err
	}
	heal := s.network.AddLayer(fault.BothWays([]string{m.Name}, fault.Others(s.Cluster, m.Name), links.Rule{Drop: true}))
	defer heal()
	if err := errors.Join(m.Start(), s.awaitPort(ctx, m), s.patroni.process.Signal(syscall.SIGCONT)); err != nil {
		return err
	}

	// APISIX asks each member at its start. It skips a silent member, and exits on a response without a version.
	body, err := output(ctx, "curl", "-s", "--max-time", "3", "--user-agent", "lua-resty-http", m.Client+"/version")
	if err == nil && !strings.Contains(body, `"etcdcluster":"3.`) {
		s.Report.Violatef("version", "the starting member responds to /version with %s", lastLine(body))
	}
	// Calls that the stop has broken get time to end. The rest of the wait outlasts Patroni's retry_timeout.
	_ = harness.Sleep(ctx, callTimeout)
	before := len(s.grpcio.process.Log())
	if err := harness.Sleep(ctx, 10*time.Second); err != nil {
		return err
	}
	if failures := s.grpcio.process.Log()[before:]; strings.Contains(failures, "failed:") {
		s.Report.Violatef("grpcio", "%d calls fail beside the starting member; %s", strings.Count(failures, "failed:"), lastLine(failures))
	}
	s.checkPrograms(ctx, "while "+m.Name+" is cut off", m)
	if _, err := getV3(ctx, m, inputKey); err == nil {
		s.Report.MarkInconclusive("%s serves, so it is not cut off", m.Name)
	}
	heal()
	return s.await(ctx, m.ReadyV3)
}

func (s *site) awaitPort(ctx context.Context, m *procs.Member) error {
	return s.await(ctx, func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", procs.Address(m.Client))
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
