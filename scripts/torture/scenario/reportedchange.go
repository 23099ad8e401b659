package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// reportedChange acts on a change of members as soon as the cluster reports it, as a script would. Each case
// has a cluster of its own, because one that fails leaves it without a quorum.
type reportedChange struct {
	common
	cases  string
	rounds int
}

func newReportedChange() *reportedChange {
	return &reportedChange{
		common: common{
			name:    "reported-change",
			summary: "kill a member as soon as its removal is reported, and start learners that were added at once",
			Config:  harness.Config{Members: 1, Groups: 1},
		},
		cases: "removed,removed-kill-all,unlisted,unlisted-kill-all,learners", rounds: 2,
	}
}

func (s *reportedChange) flags(f *flag.FlagSet) {
	f.StringVar(&s.cases, "cases", s.cases, "comma-separated cases; each chooses its number of members")
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of times that each case is run")
}

// changeCase is a script for a new cluster. If the script returns an error, the change did not hold.
type changeCase struct {
	members int
	script  func(context.Context, *harness.Run) error
}

func changeCases() map[string]changeCase {
	return map[string]changeCase{
		"removed":           {2, removal{}.run},
		"removed-kill-all":  {2, removal{killAll: true}.run},
		"unlisted":          {2, removal{byList: true}.run},
		"unlisted-kill-all": {2, removal{byList: true, killAll: true}.run},
		"learners":          {1, addLearners},
	}
}

func (s *reportedChange) execute(ctx context.Context, run *harness.Run) error {
	if !s.V3 {
		return errors.New("this scenario needs --v3")
	}
	for i, name := range slices.Repeat(strings.Split(s.cases, ","), s.rounds) {
		change, ok := changeCases()[name]
		if !ok {
			return fmt.Errorf("--cases: there is no %q; there are %v", name, slices.Sorted(maps.Keys(changeCases())))
		}
		c := run.Config.Cluster()
		c.Members, c.Dir = change.members, filepath.Join(c.Dir, fmt.Sprint(i, "-", name))
		if err := os.Mkdir(c.Dir, 0o700); err != nil {
			return err
		}
		if err := run.Boot(ctx, c); err != nil {
			return err
		}
		run.Logf("%s", name)
		order := run.Cluster.Members // the scripts give the members their parts in this order
		run.Rand(uint64(i)).Shuffle(len(order), func(a, b int) { order[a], order[b] = order[b], order[a] })
		if err := change.script(ctx, run); err != nil && ctx.Err() == nil {
			run.Report.Violatef("change-holds", "%s: %v", filepath.Base(c.Dir), err)
		}
		run.Report.CountFault(name)
		run.Shutdown()
	}
	return nil
}

// removal asks a member of two to remove itself, and kills it when that is reported. The other must serve.
type removal struct {
	byList  bool // the report is a member list without it, instead of the answer
	killAll bool // the survivor is killed too, and starts again
}

func (r removal) run(ctx context.Context, run *harness.Run) error {
	leaving, survivor := run.Cluster.Members[0], run.Cluster.Members[1]
	if err := r.awaitReport(ctx, run, leaving, survivor); err != nil {
		return fmt.Errorf("remove %s: %w", leaving.Name, err)
	}
	if r.killAll {
		if err := survivor.Kill(); err != nil {
			return err
		}
	}
	if leaving.Kill() != nil { // it has been faster
		if status, err := leaving.WaitExit(ctx); err != nil || status != 0 {
			return errors.Join(fmt.Errorf("%s exited with status %d", leaving.Name, status), err)
		}
	}
	if r.killAll {
		if err := survivor.Start(); err != nil {
			return err
		}
	}
	return awaitWrites(ctx, run, survivor)
}

// awaitReport requests the removal, and returns when it is reported.
func (r removal) awaitReport(ctx context.Context, run *harness.Run, leaving, survivor *procs.Member) error {
	ctx, cancel := context.WithTimeout(ctx, run.Allow(harness.ConvergeTimeout))
	defer cancel()
	c, err := apiclient.NewEtcdClient(ctx, []string{leaving.Client}, "")
	if err != nil {
		return err
	}
	defer c.Close()
	status, err := c.Status(ctx, leaving.Client)
	if err != nil {
		return err
	}
	remove := func() error {
		_, err := c.MemberRemove(ctx, status.Header.MemberId)
		return err
	}
	if !r.byList {
		return remove()
	}
	answer := make(chan error, 1)
	go func() { answer <- remove() }()
	err = survivor.Await(ctx, time.Millisecond, func(ctx context.Context) error {
		list, err := harness.Admin(survivor).Members(ctx)
		if err == nil && harness.MemberID(list, leaving) != "" {
			err = errors.New("it still lists the other")
		}
		return err
	})
	if err != nil {
		return errors.Join(err, <-answer)
	}
	return nil
}

// addLearners adds two learners at the same time, as two runs of kubeadm join do. Then it starts each with the
// members that the answer to its addition listed.
func addLearners(ctx context.Context, run *harness.Run) error {
	c, err := apiclient.NewEtcdClient(ctx, run.ClientURLs(), "")
	if err != nil {
		return err
	}
	defer c.Close()
	learners := make([]*procs.Member, 2)
	for i := range learners {
		if learners[i], err = run.Cluster.Add(); err != nil {
			return err
		}
	}
	errs := make([]error, len(learners))
	var done sync.WaitGroup
	for i, m := range learners {
		done.Go(func() {
			errs[i] = run.Retry(ctx, harness.ConvergeTimeout, func(ctx context.Context) error { return addLearner(ctx, c, m) })
		})
	}
	done.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for _, m := range learners {
		if err := m.Start(); err != nil {
			return err
		}
	}
	return errors.Join(awaitWrites(ctx, run, learners[0]), awaitWrites(ctx, run, learners[1]))
}

// addLearner adds m, and sets its flags from the answer. Like kubeadm, it names other members by their IDs.
func addLearner(ctx context.Context, c *clientv3.Client, m *procs.Member) error {
	added, err := c.MemberAddAsLearner(ctx, []string{m.Peer})
	if err != nil {
		return err
	}
	m.Initial, m.State = m.Name+"="+m.Peer, "existing"
	for _, other := range added.Members {
		if other.ID != added.Member.ID {
			m.Initial += fmt.Sprintf(",%x=%s", other.ID, other.PeerURLs[0])
		}
	}
	return nil
}

// awaitWrites waits until m has taken a write on each API, and has a quorum for the list of members.
func awaitWrites(ctx context.Context, run *harness.Run, m *procs.Member) error {
	ctx, cancel := context.WithTimeout(ctx, run.Allow(harness.ConvergeTimeout))
	defer cancel()
	v2 := apiclient.NewClient(m.Client, time.Second)
	defer v2.Close()
	err := m.Await(ctx, 20*time.Millisecond, func(ctx context.Context) error {
		for group := range run.Config.Groups {
			a, err := v2.Do(ctx, apiclient.Request{Method: http.MethodPut, Key: workload.GroupDir(group) + "/probe"})
			if apiclient.Outcome(a, err) != history.OK {
				return errors.Join(fmt.Errorf("key group %d takes no write", group), err)
			}
		}
		return errors.Join(
			m.PostJSON(ctx, "/v3/kv/put", `{"key":"AA=="}`, new(struct{})),
			m.PostJSON(ctx, "/v3/cluster/member/list", `{"linearizable":true}`, new(struct{})),
		)
	})
	if err == nil {
		run.Report.CountOp(history.OK)
	}
	return err
}
