package changetest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

var (
	allSteps = flag.Bool("all-steps", false, "run every case of TestEveryStep")
	groups   = flag.Int("groups", 1, "the number of key groups")
)

// change is a change of members.
type change struct {
	name      string
	voters    []int // the sizes of clusters that can make it
	usesSpare bool
	begin     func(*site) outcome // its steps count from the return
}

var changes = []change{
	{"add", []int{1, 2, 3, 4}, true, func(s *site) outcome {
		s.start(s.spare)
		return outcome{voters: upTo(s.spare + 1)}
	}},
	{"promote", []int{1, 2, 3, 4}, true, func(s *site) outcome {
		id := s.addLearner()
		s.insist(0, cluster.ErrNotLearner, func(ctx context.Context, n *cluster.Node) error { return n.PromoteMember(ctx, id) })
		return outcome{voters: upTo(s.spare + 1)}
	}},
	{"replace-voter", []int{3, 4}, false, func(s *site) outcome { // fewer have no quorum without it
		s.replaceDisk(s.spare - 1)
		return outcome{voters: upTo(s.spare)}
	}},
	{"replace-learner", []int{1, 2}, true, func(s *site) outcome {
		s.addLearner()
		s.replaceDisk(s.spare)
		return outcome{voters: upTo(s.spare), learners: []int{s.spare}}
	}},
	{"remove-learner", []int{1}, true, func(s *site) outcome { s.addLearner(); return s.remove(s.spare) }},
	{"remove-follower", []int{2, 3, 4}, false, func(s *site) outcome { return s.remove(s.spare - 1) }},
	{"remove-leader", []int{2, 3, 4}, false, func(s *site) outcome { return s.remove(0) }},
}

func (s *site) addLearner() (id uint64) {
	m, err := s.serving(0).AddLearner(s.t.Context(), s.c.Config(s.spare).AdvertisePeerURLs)
	s.must(err)
	s.start(s.spare)
	s.serving(s.spare)
	return m.ID
}

func (s *site) replaceDisk(machine int) {
	s.stop(machine)
	s.c.PutData(machine, "")
	s.start(machine)
}

func (s *site) remove(machine int) outcome {
	id, rest := s.serving(machine).Status().ID, slices.DeleteFunc(upTo(s.spare), func(i int) bool { return i == machine })
	s.insist(rest[0], cluster.ErrMemberRemoved, func(ctx context.Context, n *cluster.Node) error { return n.RemoveMember(ctx, id) })
	return outcome{voters: rest, removed: []int{machine}}
}

// fault is a way to restart at a step. A step of a member is a write to its raft log, since only that changes what it
// knows after a crash. Between two writes it tells the others more and more, so the two crashes are the extremes.
type fault string

const (
	crashBefore fault = "crash-before" // the write is lost, and all that was sent before it arrives; it is back at once
	crashAfter  fault = "crash-after"  // the write is saved, and nobody hears of it; it is back after an election
	stopCleanly fault = "stop"         // it hands over, closes its files, and is back at once
)

// restart restarts machines, of which the first waits for proceed to make its write.
func (s *site) restart(machines []int, f fault, proceed func()) {
	if f == stopCleanly {
		proceed()
		s.stop(machines...)
	} else {
		s.crash(machines, f, proceed)
	}
	for _, i := range machines {
		s.start(i)
	}
}

// crash leaves the files as kill -9 would. Goroutines cannot be killed, so the members close without a network, and
// then get back the files that they had before.
func (s *site) crash(machines []int, f fault, proceed func()) {
	for _, i := range machines {
		s.processes[i].Load().unplug()
	}
	if synctest.Wait(); f == crashAfter {
		proceed()
		synctest.Wait()
		defer time.Sleep(3 * s.c.Config(0).ElectionTimeout)
	}
	for _, i := range machines {
		dir := s.c.Config(i).DataDir
		s.must(copyDir(dir+".crashed", dir))
	}
	proceed()
	s.stop(machines...)
	for _, i := range machines {
		dir := s.c.Config(i).DataDir
		s.must(os.RemoveAll(dir))
		s.must(os.Rename(dir+".crashed", dir))
	}
}

// atStep calls act when a machine is about to make a step, which waits for proceed. It returns true instead if the
// cluster gets to an outcome in fewer steps.
func (s *site) atStep(at, step int, want outcome, act func(proceed func())) (past bool) {
	var steps atomic.Int64
	held, proceed := context.WithCancel(s.t.Context())
	defer proceed()
	reached := make(chan struct{})
	s.onSync.Store(new(func(machine int) {
		if machine == at && steps.Add(1) == int64(step) {
			close(reached)
			<-held.Done()
		}
	}))
	for limit := time.Now().Add(poll.Limit); held.Err() == nil; {
		select {
		case <-reached:
			act(proceed)
		case <-time.After(4 * syncTime):
			if past = s.differs(want) == nil || time.Now().After(limit); past {
				proceed()
			}
		}
	}
	return past
}

// trial runs a case with a fault at one step, and reports whether that step is past the last.
type trial func(s *site, step int) (past bool)

// interrupt makes a change, and restarts machines at a step of the first.
func interrupt(c change, machines []int, f fault) trial {
	return func(s *site, step int) bool {
		want := c.begin(s)
		past := s.atStep(machines[0], step, want, func(proceed func()) {
			s.t.Logf("%s of the machines %v", f, machines)
			s.restart(machines, f, proceed)
		})
		s.expect(want)
		return past
	}
}

// maxSteps ends a series whose cases do not run, or all fail.
const maxSteps = 150

// series runs a trial for each step in turn, on a new cluster.
func series(t *testing.T, voters int, run trial) {
	t.Parallel()
	for step, past := 1, false; !past && step <= maxSteps; step++ {
		t.Run(fmt.Sprint("step=", step), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) { past = run(newSite(t, voters), step) })
			if past && step == 1 || !past && step == maxSteps {
				t.Errorf("the change must have 1 to %d steps", maxSteps)
			}
		})
	}
}

// usual are the series that run without -all-steps, and under -short only the first. Of two voters each is needed.
var usual = []string{
	"remove-follower/voters=2/m0/crash-before",
	"remove-leader/voters=2/all/crash-after",
	"promote/voters=1/all/crash-after",
}

func TestEveryStep(t *testing.T) {
	t.Parallel()
	for _, c := range changes {
		for _, voters := range c.voters {
			all := upTo(voters)
			if c.usesSpare {
				all = append(all, voters)
			}
			victims := map[string][]int{"all": all}
			for _, i := range all {
				victims[fmt.Sprint("m", i)] = []int{i}
			}
			for who, machines := range victims {
				for _, f := range []fault{crashBefore, crashAfter, stopCleanly} {
					name := fmt.Sprintf("%s/voters=%d/%s/%s", c.name, voters, who, f)
					if i := slices.Index(usual, name); *allSteps || i == 0 || i > 0 && !testing.Short() {
						t.Run(name, func(t *testing.T) { series(t, voters, interrupt(c, machines, f)) })
					}
				}
			}
		}
	}
}
