package workload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// pollTimeout is short because the members are polled one after another.
const pollTimeout = 300 * time.Millisecond

// MemberPoller keeps asking every member for the member list and records each change. It is safe
// for concurrent use.
type MemberPoller struct {
	workers
	driver *Driver

	mu     sync.Mutex
	starts map[int]int    // restarts, by member number
	last   map[string]int // position of the latest view, by process
	views  []check.View
	asked  int
}

// StartMemberPoller starts a poller, which runs until it is stopped or the run shuts down.
func (d *Driver) StartMemberPoller(ctx context.Context) *MemberPoller {
	ctx, cancel := context.WithCancel(ctx)
	p := &MemberPoller{driver: d, workers: workers{cancel: cancel}, starts: map[int]int{}, last: map[string]int{}}
	p.done.Go(func() {
		for ctx.Err() == nil {
			for i := range d.Endpoints.Len() {
				p.poll(ctx, i)
			}
			_ = harness.Sleep(ctx, 50*time.Millisecond)
		}
	})
	d.Defer(p.Stop)
	return p
}

// Restarted tells the poller that further answers of a member come from a new process.
func (p *MemberPoller) Restarted(member int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.starts[member]++
}

// Views returns the recorded lists and the number of successful polls.
func (p *MemberPoller) Views() ([]check.View, int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.views), p.asked
}

func (p *MemberPoller) process(member int) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Sprintf("m%d#%d", member, p.starts[member])
}

func (p *MemberPoller) poll(ctx context.Context, member int) {
	url := p.driver.Endpoints.URL(member)
	if url == "" {
		return
	}
	process := p.process(member)
	list, err := apiclient.Admin{Base: url, Timeout: pollTimeout}.Members(ctx)
	if err != nil || p.process(member) != process {
		return
	}
	var ids []string
	for _, m := range list {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	p.record(check.View{Process: process, At: p.driver.Now(), IDs: ids})
}

// record stores a view unless it equals the previous view of the same process.
func (p *MemberPoller) record(v check.View) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked++
	if i, ok := p.last[v.Process]; ok && slices.Equal(p.views[i].IDs, v.IDs) {
		return
	}
	p.last[v.Process] = len(p.views)
	p.views = append(p.views, v)
}
