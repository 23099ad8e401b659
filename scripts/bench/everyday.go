package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

const (
	everydayRound = 5 * time.Second        // the default of --duration, and the time between two flushes of witan
	slowSync      = 5 * time.Millisecond   // is added to each sync of a slow disk
	flushPause    = 300 * time.Millisecond // after it, etcd has flushed a write to its store
	clockPause    = 3 * time.Second        // after it, the clock of witan rests
	storedSize    = 1000                   // bytes of each value that is stored beforehand
	idleLeaseName = "idle-lease"
)

// everydayWorkloads returns the rows of --everyday.
func everydayWorkloads() (list []workload) {
	add := func(name, label string, valueSize int, m measurement) {
		list = append(list, workload{name: name, label: label, series: "everyday", prepare: fillBothAPIs, measure: m,
			parameters: parameters{members: 1, keys: 30_000, valueSize: valueSize}})
	}
	slowLabel := ", fsyncs of " + inMilliseconds(slowSync.Seconds())
	for _, api := range []string{"v2", "v3"} {
		for _, rate := range []int{3, 100} {
			name, label := fmt.Sprint(api, "-", rate), fmt.Sprintf("%s: %d puts of {size} a second", api, rate)
			interval := time.Second / time.Duration(rate)
			add(name, label, 300, pacedPuts(api, interval, 0))
			add(name+"-slow", label+slowLabel, 300, pacedPuts(api, interval, slowSync))
		}
	}
	add("lone-slow", "v3: a lone put of {size}"+slowLabel, 34_000, pacedPuts("v3", 50*time.Millisecond, slowSync))
	add(idleLeaseName, "a day with one idle lease", 0, measureIdleLease)
	return list
}

// fillBothAPIs stores the keys in each API that the server has.
func fillBothAPIs(ctx context.Context, t *target, p parameters) error {
	p.valueSize = storedSize
	if had := t.keys; t.product.name != etcdName {
		if err := fill(put(keyPath))(ctx, t, p); err != nil {
			return err
		}
		t.keys = had
	}
	return fillV3(v3Keys)(ctx, t, p)
}

// pacedPuts returns the measurement of a loneWriter, with what it causes on the disk.
func pacedPuts(api string, interval, syncDelay time.Duration) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		w, err := t.dialLoneWriter(ctx, api, interval, u)
		if err != nil {
			return sample{}, err
		}
		defer w.close()
		var used diskUse // by the last run, which follows the warm-up
		s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (latency *histogram, err error) {
			used, err = t.diskUseOf(syncDelay, func() (puts float64, err error) {
				latency, err = w.run(ctx, until)
				return float64(latency.TotalCount()), errors.Join(err, pause(ctx, min(flushPause, u.duration)))
			})
			return latency, err
		})
		s.diskUse = used
		return s, errors.Join(err, t.awaitFlush(ctx, u))
	}
}

// awaitFlush keeps witan's last flush out of the next server's turn.
func (t *target) awaitFlush(ctx context.Context, u turn) error {
	if t.product.name == etcdName {
		return nil
	}
	return pause(ctx, min(everydayRound, u.duration))
}

// measureIdleLease measures a server that holds a lease and gets no requests. The figures are for a day.
func measureIdleLease(ctx context.Context, t *target, u turn) (s sample, err error) {
	cs, err := dialV3(t.addrs(), 1)
	if err != nil {
		return s, err
	}
	defer cs.close()
	leases := pb.NewLeaseClient(cs[0])
	granted, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: renewedTTL + int64(u.duration.Seconds())})
	if err := errors.Join(err, pause(ctx, min(clockPause, u.duration))); err != nil {
		return s, err
	}
	const day = 24 * time.Hour
	s.diskUse, err = t.diskUseOf(0, func() (days float64, err error) {
		share, err := t.cpuShare(ctx, u.duration)
		s.Cost = share * day.Seconds()
		return u.duration.Seconds() / day.Seconds(), err
	})
	_, revoking := leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: granted.GetID()})
	return s, errors.Join(err, revoking, t.awaitFlush(ctx, u))
}

// diskUse is what a server does to its disk for one unit of work.
type diskUse struct {
	Written float64 `json:"written_bytes,omitempty"`
	Syncs   float64 `json:"syncs,omitempty"`
}

// diskUseOf calls work, which returns how many units it has done. Meanwhile it delays the syncs of the members.
func (t *target) diskUseOf(syncDelay time.Duration, work func() (units float64, err error)) (diskUse, error) {
	meter := &syncMeter{delay: syncDelay}
	for _, m := range t.Members {
		meter.pids = append(meter.pids, m.Pid())
	}
	activeMeter.Store(meter)
	defer activeMeter.Store(nil)
	before, err := t.bytesWritten()
	if err != nil {
		return diskUse{}, err
	}
	units, err := work()
	if err != nil {
		return diskUse{}, err
	}
	after, err := t.bytesWritten()
	return diskUse{float64(after-before) / units, float64(meter.count.Load()) / units}, err
}

// bytesWritten reads the counter of the member's block device, which includes the file system's journal and other
// processes. The process's own counter is the fallback. That counter charges a whole large folio for a write(2),
// although only the changed blocks go to the disk, and so can overstate small appends seven times.
func (t *target) bytesWritten() (int64, error) {
	written, err := procstat.DeviceWrites(t.Members[0].DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return total(t.cluster, procstat.Writes)
	}
	return written, err
}

// everydayTable returns the table of --everyday, with a row for each workload and server.
func (r report) everydayTable() *table {
	t := &table{header: []string{"measurement", "server", "written", "syncs", "CPU", "p50", "p90"}}
	figures := []func(sample) float64{
		func(s sample) float64 { return s.Written }, func(s sample) float64 { return s.Syncs },
		costOf, p50Of, p90Of,
	}
	for _, w := range r.options.selected() {
		formats := []func(float64) string{inBytes, decimals(1), inMicroseconds, inMicroseconds, inMicroseconds}
		if w.name == idleLeaseName {
			formats = []func(float64) string{inBytes, whole, func(seconds float64) string { return whole(seconds) + " s" }}
		}
		for _, server := range r.options.servers {
			if len(r.figures(w.name, server, costOf)) == 0 {
				continue
			}
			cells := make([]string, len(figures))
			for i, format := range formats {
				own, etcd := spreadOf(r.figures(w.name, server, figures[i])).Median, spreadOf(r.figures(w.name, etcdName, figures[i])).Median
				cells[i] = marked(format(own), server == witanName && own > etcd && format(own) != format(etcd))
			}
			t.add(append([]string{w.title(), r.title(server)}, cells...)...)
		}
	}
	return t
}
