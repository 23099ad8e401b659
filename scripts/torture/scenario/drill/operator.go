package drill

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// command has only PATH in its environment, so that no variable sends it to another cluster, database or proxy.
func command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	return cmd
}

// output runs a command. Its error includes what the command has printed.
func output(ctx context.Context, name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	out, err := command(ctx, name, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", name, err, strings.TrimSpace(string(out)))
	}
	return string(out), nil
}

// enter logs and runs a command of the operator.
func (s *site) enter(ctx context.Context, name string, args ...string) error {
	s.Logf("$ %s %s", name, strings.Join(args, " "))
	_, err := output(ctx, name, args...)
	return err
}

// witanctl repeats a command until it succeeds, because members reject changes for a while after a failure.
func (s *site) witanctl(ctx context.Context, via *procs.Member, args ...string) error {
	s.Logf("$ witanctl %s", strings.Join(args, " "))
	return s.await(ctx, func(ctx context.Context) error {
		_, err := output(ctx, s.tools.Witanctl, append([]string{"--api", "3", "--endpoints", via.Client}, args...)...)
		return err
	})
}

// start starts members, and waits until they serve.
func (s *site) start(ctx context.Context, members ...*procs.Member) error {
	ctx, cancel := context.WithTimeout(ctx, s.Allow(harness.StartTimeout))
	defer cancel()
	for _, m := range members {
		if err := m.Start(); err != nil {
			return err
		}
	}
	for _, m := range members {
		if err := m.ReadyV3(ctx); err != nil {
			return m.WithLog(err)
		}
	}
	return nil
}

// listMembers returns the ids of the members that via lists, and tells them to the network.
func (s *site) listMembers(ctx context.Context, via *procs.Member) (map[*procs.Member]string, error) {
	var list struct {
		Members []struct {
			ID       uint64 `json:",string"`
			PeerURLs [1]string
		}
	}
	err := s.await(ctx, func(ctx context.Context) error {
		return via.PostJSON(ctx, "/v3/cluster/member/list", `{"linearizable":true}`, &list)
	})
	ids := map[*procs.Member]string{}
	for _, listed := range list.Members {
		for _, m := range s.Cluster.Members {
			if m.Peer == listed.PeerURLs[0] {
				ids[m] = strconv.FormatUint(listed.ID, 16)
				s.network.AddNames(map[string]string{ids[m]: m.Name})
			}
		}
	}
	return ids, err
}

// addAgain adds a former member with an empty directory, and gives it the flags to join. It does not start it.
func (s *site) addAgain(ctx context.Context, via, m *procs.Member) error {
	var peers []string
	for _, other := range s.Cluster.Members {
		if other == m || other.Running() {
			peers = append(peers, other.Name+"="+other.Peer)
		}
	}
	m.Initial, m.State = strings.Join(peers, ","), "existing"
	return cmp.Or(m.Wipe(), s.witanctl(ctx, via, "member", "add", m.Name, "--peer-urls", m.Peer))
}

// rebuild destroys all members, and restores the server under test from a file or an archive, at the same URLs.
// An empty bump stands for the usual one.
func (s *site) rebuild(ctx context.Context, file, bump string, flags ...string) error {
	if err := s.Cluster.Kill(); err != nil {
		return err
	}
	s.Cluster.SetServer(s.Config.Kind, s.Config.Binary)
	tool, args := s.Config.Binary, []string{"restore", "--from", file, "--groups", strconv.Itoa(s.Config.Groups)}
	if s.Config.Kind != procs.Witan { // without a new token etcd would keep its id, at a lower term
		tool, args = s.tools.Etcdutl, []string{"snapshot", "restore", file,
			"--bump-revision", cmp.Or(bump, "1000000000"), "--mark-compacted", "--initial-cluster-token", "restored"}
	} else if bump != "" {
		args = append(args, "--index-bump", bump)
	}
	for _, m := range s.Cluster.Members {
		own := []string{"--name", m.Name, "--data-dir", m.DataDir, "--initial-cluster", m.Initial, "--initial-advertise-peer-urls", m.Peer}
		if err := cmp.Or(m.Wipe(), s.enter(ctx, tool, slices.Concat(args, flags, own)...)); err != nil {
			return err
		}
	}
	return s.start(ctx, s.Cluster.Members...)
}
