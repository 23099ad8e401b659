package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/procstat"
	"github.com/witan-kv/witan/store/backup"
)

const (
	replaceMemory = "1GiB" // unless --memory-limit says otherwise
	replaceWrite  = 1000   // bytes of each value that is put meanwhile
	slowWrite     = time.Second
)

// replacement has the figures of --replace beside the time.
type replacement struct {
	Transfers int   `json:"transfers"` // of the v3 group's snapshot
	SentBytes int64 `json:"sent_bytes"`
	Memory    int64 `json:"memory"`   // the peak of any member, without mapped files
	Resident  int64 `json:"resident"` // and with them
	Failed    int64 `json:"failed"`   // writes
	Slow      int64 `json:"slow"`
}

// replaceWorkloads returns the row of --replace. Each caller puts a key at a random time in each second.
func replaceWorkloads() []workload {
	return []workload{{name: "replace", parameters: parameters{members: 3, callers: 500, valueSize: 4000, volume: 10_000_000_000},
		prepare: restoreAllButLast, measure: measureReplace, once: true}}
}

// restoreAllButLast gives the cluster p.volume bytes of v3 keys, and leaves its last member lost.
func restoreAllButLast(ctx context.Context, t *target, p parameters) error {
	t.keys = max(p.volume/p.valueSize, 1)
	file := filepath.Join(t.dir, "keys.wbk")
	if err := errors.Join(t.Kill(), writeV3Backup(file, t.keys, p.valueSize)); err != nil {
		return err
	}
	t.Drop(t.Members[len(t.Members)-1])
	errs := make([]error, len(t.Members))
	var wg sync.WaitGroup
	for i, m := range t.Members {
		wg.Go(func() { errs[i] = errors.Join(m.Wipe(), t.restoreMember(ctx, m, file)) })
	}
	wg.Wait()
	if err := errors.Join(cmp.Or(errs...), os.Remove(file)); err != nil {
		return err
	}
	return t.start(ctx)
}

func writeV3Backup(path string, keys, valueSize int) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	w, err := backup.NewWriter(file, backup.Info{ClusterID: 1, Index: 1, Groups: 1, Time: time.Now(), Revision: 2, HasFlat: true, FoundedWithV3: true})
	pool := string(values())
	for n := 1; n <= keys && err == nil; n++ {
		value := pool[n*valueSize%(1<<20):][:valueSize]
		err = w.AddFlatKey(&backup.FlatKey{Key: string(v3Key(v3Keys, uint64(n))), Value: value, CreateRevision: 2, ModRevision: 2, Version: 1})
	}
	if err != nil {
		return err
	}
	return w.Finish()
}

// measureReplace measures the seconds from the removal of the lost member until its successor serves a
// linearizable read. The other members take writes all the time.
func measureReplace(ctx context.Context, t *target, u turn) (sample, error) {
	cs, err := dialV3(t.addrs(), len(t.Members))
	if err != nil {
		return sample{}, err
	}
	defer cs.close()
	u.keys, u.valueSize = t.keys, replaceWrite
	r, started := new(replacement), time.Now()
	stop := r.startWrites(ctx, cs.callers(u.callers, u.parameters, 0))
	fresh, id, err := t.replaceLost(ctx, pb.NewClusterClient(cs[0]))
	if err == nil {
		err = r.awaitServing(ctx, t, fresh)
	}
	took, latency := time.Since(started), stop()
	if err == nil {
		err = errors.Join(r.countTransfers(ctx, t, id), awaitSameHashes(ctx, fresh, t.Members[0]))
	}
	return sample{Cost: took.Seconds(), Rate: float64(latency.TotalCount()) / took.Seconds(), Replacement: r,
		P50: float64(latency.quantile(0.5).Microseconds()), P99: float64(latency.quantile(0.99).Microseconds())}, err
}

// startWrites lets each caller put a key once a second, until stop is called.
func (r *replacement) startWrites(ctx context.Context, callers []*caller) (stop func() *histogram) {
	writing, cancel := context.WithCancel(ctx)
	result, put := make(chan *histogram), putV3(v3Keys)
	go func() {
		latency, _ := together(callers, func(c *caller) error {
			for second := time.Now(); pause(writing, time.Until(second)+c.randomDelay(time.Second)) == nil; second = second.Add(time.Second) {
				sent := time.Now()
				if put(ctx, c) != nil {
					atomic.AddInt64(&r.Failed, 1)
				} else if c.latency.add(time.Since(sent)); time.Since(sent) > slowWrite {
					atomic.AddInt64(&r.Slow, 1)
				}
			}
			return nil
		})
		result <- latency
	}()
	return func() *histogram { cancel(); return <-result }
}

// replaceLost removes the member that is not among t.Members, and adds and starts a new member.
func (t *target) replaceLost(ctx context.Context, api pb.ClusterClient) (fresh *procs.Member, id uint64, err error) {
	list, err := api.MemberList(ctx, &pb.MemberListRequest{})
	for _, listed := range list.GetMembers() {
		if !slices.ContainsFunc(t.Members, func(m *procs.Member) bool { return slices.Contains(listed.GetPeerURLs(), m.Peer) }) {
			_, err = api.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: listed.GetID()})
		}
	}
	if err != nil {
		return nil, 0, fmt.Errorf("remove the lost member: %w", err)
	}
	if fresh, err = t.Add(); err != nil {
		return nil, 0, err
	}
	added, err := api.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{fresh.Peer}})
	if err != nil {
		return nil, 0, fmt.Errorf("add a member: %w", err)
	}
	fresh.Initial, fresh.State = t.Initial(), "existing"
	return fresh, added.GetMember().GetID(), fresh.Start()
}

// awaitServing records the memory of all members until fresh serves.
func (r *replacement) awaitServing(ctx context.Context, t *target, fresh *procs.Member) error {
	for {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		serves := getOnce(attempt, procs.Address(fresh.Client)) == nil
		cancel()
		for _, m := range t.Members {
			held, err := procstat.Memory(m.Pid())
			if err != nil {
				return m.WithLog(err)
			}
			r.Memory, r.Resident = max(r.Memory, held.Anon), max(r.Resident, held.Peak)
		}
		if serves {
			return nil
		}
		if err := pause(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

// countTransfers reads from the logs and the metrics what the members have sent to the member id.
func (r *replacement) countTransfers(ctx context.Context, t *target, id uint64) error {
	for _, m := range t.Members {
		log, err := m.Lines()
		if err != nil {
			return err
		}
		for _, line := range log {
			if strings.Contains(line, "a snapshot transfer begins") && strings.Contains(line, `"step":"send","group":"flat"`) {
				r.Transfers++
			}
		}
		sent, err := bytesSent(ctx, m, id)
		if err != nil {
			return err
		}
		r.SentBytes += sent
	}
	return nil
}

func bytesSent(ctx context.Context, from *procs.Member, to uint64) (int64, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from.Client+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	for line := range strings.SplitSeq(string(text), "\n") {
		if name, value, ok := strings.Cut(line, fmt.Sprintf(`peer_id="%x"} `, to)); ok && strings.HasPrefix(name, "witan_peer_sent_bytes_total{") {
			sent, err := strconv.ParseFloat(value, 64)
			return int64(sent), err
		}
	}
	return 0, err
}

func awaitSameHashes(ctx context.Context, a, b *procs.Member) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return a.Await(ctx, 100*time.Millisecond, func(ctx context.Context) error {
		ofA, errA := a.StoreGroups(ctx)
		ofB, errB := b.StoreGroups(ctx)
		if err := cmp.Or(errA, errB); err != nil || slices.Equal(ofA, ofB) {
			return err
		}
		return fmt.Errorf("%s has %v, and %s has %v", a.Name, ofA, b.Name, ofB)
	})
}

func (r report) replaceTable() *table {
	t := &table{header: []string{"keys", "time", "transfers", "sent", "peak memory", "with mapped files", "writes per second", "p99", "over 1 s", "failed"}}
	gigabytes := func(n int64) string { return decimals(1)(float64(n)/1e9) + " GB" }
	for _, s := range r.samples {
		f := s.Replacement
		p99 := "–"
		if writes := s.Rate * s.Cost; writes >= eventsForP99 {
			p99 = inMilliseconds(s.P99 / 1e6)
		}
		t.add(gigabytes(int64(r.options.selected()[0].volume)), whole(s.Cost)+" s", strconv.Itoa(f.Transfers), gigabytes(f.SentBytes),
			inBytes(float64(f.Memory)), inBytes(float64(f.Resident)), whole(s.Rate), p99, whole(float64(f.Slow)), whole(float64(f.Failed)))
	}
	return t
}
