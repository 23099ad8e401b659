package drill

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// A short log and a slow link stand for a large store: the snapshot takes longer than the log lasts.
const (
	logEntries = 50
	valueBytes = 50_000
	storeBytes = 200 * valueBytes
	linkRate   = storeBytes / 5 // per second
)

var shortLog = []string{"--snapshot-count", fmt.Sprint(logEntries), "--snapshot-catchup-entries", fmt.Sprint(logEntries / 2)}

// replace follows "Add or replace a member" of docs/without-key.md.
func (s *site) replace(ctx context.Context) error {
	lost, via := s.Cluster.Members[0], s.Cluster.Members[1]
	value := make([]byte, valueBytes)
	for i := range storeBytes / valueBytes {
		_, _ = rand.Read(value) // never fails
		if err := s.await(ctx, func(ctx context.Context) error { return putV3(ctx, via, fmt.Sprint("/bulk/", i), string(value)) }); err != nil {
			return err
		}
	}
	ids, err := s.listMembers(ctx, via)
	if err := errors.Join(err, lost.Kill()); err != nil {
		return err
	}
	if err := s.await(ctx, via.ReadyV3); err != nil { // etcd never responds to a change that it has sent to a dead leader
		return err
	}
	if err := s.witanctl(ctx, via, "member", "remove", ids[lost]); err != nil {
		return err
	}
	if err := s.addAgain(ctx, via, lost); err != nil {
		return err
	}
	if _, err := s.listMembers(ctx, via); err != nil { // the network needs the new id
		return err
	}
	return s.catchUp(ctx, via, lost)
}

// catchUp starts m behind a slow link, amid steady writes. It must serve before it has got the store twice.
func (s *site) catchUp(ctx context.Context, via, m *procs.Member) error {
	slow := fault.OneWay(fault.Others(s.Cluster, m.Name), []string{m.Name}, links.Rule{Rate: linkRate})
	defer s.network.AddLayer(slow)()
	passed := func() (n int64) {
		for pair := range slow {
			n += s.network.Counts(pair).Passed
		}
		return n
	}

	var writers sync.WaitGroup
	var writes atomic.Int64
	defer writers.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for range 4 {
		writers.Go(func() {
			for harness.Sleep(ctx, 20*time.Millisecond) == nil {
				if putV3(ctx, via, "/steady", "x") == nil {
					writes.Add(1)
				}
			}
		})
	}

	before := passed()
	err := s.start(ctx, m)
	sent := passed() - before
	result := fmt.Sprintf("%s got %.1f MB for %d MB of keys, during %d writes", m.Name, float64(sent)/1e6, storeBytes/1_000_000, writes.Load())
	s.Logf("%s", result)
	if sent >= 2*storeBytes {
		s.Report.Violatef("one-transfer", "%s", result)
	} else if sent < storeBytes || writes.Load() < 2*logEntries {
		s.Report.MarkInconclusive("no transfer outlasted the log: %s", result)
	}
	return err
}
