package controlplane

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/scripts/internal/procstat"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

var (
	rounds   = flag.Int("rounds", 0, "the rounds of TestBenchmark, which is skipped without them")
	objects  = flag.Int("objects", 10_000, "how many objects the benchmark stores")
	duration = flag.Duration("duration", time.Minute, "how long a round of the benchmark measures")
	profiles = flag.String("profiles", "", "after each round, profile the leader, and save the profiles in this `directory`")
)

const warmUp = 5 * time.Second

// sample has the figures of one store in one round.
type sample struct {
	cpu                         float64 // of all members, as a share of one core
	resident, anonymous         float64 // bytes per member, averaged over the round
	toDevice, byMembers         float64 // bytes written a second, per member
	p50, p99, readP99, writeP99 float64 // of the storage requests, in seconds

	requests    float64 // a second
	objects     float64 // at the end
	machineBusy float64 // a share of all cores
}

// TestBenchmark measures witan and etcd in turn under the same control plane and load, and prints a table for
// docs/internals/benchmarks.md. It fails only if it cannot measure.
func TestBenchmark(t *testing.T) {
	if *rounds == 0 {
		t.Skip("run make bench-kube")
	}
	needKubernetes(t)
	var fs unix.Statfs_t
	check(t, unix.Statfs(os.TempDir(), &fs))
	if fs.Type == unix.TMPFS_MAGIC {
		t.Fatalf("%s is in memory: set TMPDIR to a directory on a disk", os.TempDir())
	}
	binaries := map[string]string{"etcd": filepath.Join(*bin, "etcd-3.7"), "witan": servers.Binary()}
	for _, binary := range binaries {
		check(t, procstat.EvictFromPageCache(binary))
	}
	samples, order := map[string][]sample{}, []string{"etcd", "witan"}
	for round := range *rounds {
		for _, name := range order {
			measured := t.Run(fmt.Sprint(name, "-", round+1), func(t *testing.T) {
				s := measureStore(t, binaries[name])
				t.Logf("%+v", s)
				samples[name] = append(samples[name], s)
			})
			if !measured {
				return
			}
		}
		slices.Reverse(order) // so that a drift of the machine's speed favours neither
	}
	if len(samples["witan"]) == len(samples["etcd"]) { // -run can choose one store, to profile it
		fmt.Println(report(t, binaries, samples["witan"], samples["etcd"]))
	}
}

// measureStore starts and fills a control plane, and measures its store under a steady load.
func measureStore(t *testing.T, binary string) (s sample) {
	spans := startSpanCollector(t)
	options := kubeOptions{nodes: benchNodes, managers: 1, apiFlags: []string{
		"--tracing-config-file=" + spans.config,
		"--etcd-compaction-interval=20s",       // instead of 5 minutes, so that each round has compactions
		"--enable-priority-and-fairness=false", // it would reject requests after a stall of the machine
	}}
	if *profiles != "" {
		options.storeFlags = []string{"--enable-pprof"}
	}
	k := startKubernetes(t, binary, options)
	load := k.fill(*objects)
	stop := load.start()
	pause(t.Context(), warmUp)

	before := k.readCounters()
	readings := 0.0
	for ; time.Since(before.at) < *duration; readings++ {
		pause(t.Context(), time.Second)
		for _, m := range k.Members {
			held, err := procstat.Memory(m.Pid())
			check(t, err)
			s.resident += float64(held.RSS)
			s.anonymous += float64(held.Anon)
		}
	}
	after := k.readCounters()
	if *profiles != "" {
		k.saveProfiles()
	}
	stop()

	members, seconds := float64(len(k.Members)), after.at.Sub(before.at).Seconds()
	s.resident /= readings * members
	s.anonymous /= readings * members
	s.cpu = (after.cpu - before.cpu).Seconds() / seconds
	s.toDevice = float64(after.toDevice-before.toDevice) / seconds / members
	s.byMembers = float64(after.byMembers-before.byMembers) / seconds / members
	s.machineBusy = (after.machine.Busy - before.machine.Busy).Seconds() / seconds / float64(runtime.NumCPU())
	s.objects = float64(k.read("/registry/", clientv3.WithPrefix(), clientv3.WithCountOnly()).Count)

	reads, writes := spans.between(t, before.at, after.at)
	all := slices.Concat(reads, writes)
	s.requests = float64(len(all)) / seconds
	s.p50, s.p99 = quantile(all, 0.5), quantile(all, 0.99)
	s.readP99, s.writeP99 = quantile(reads, 0.99), quantile(writes, 0.99)
	k.awaitAPIServer() // no program has exited
	return s
}

// saveProfiles saves profiles of the leader's CPU time, allocations and heap.
func (k *kubernetes) saveProfiles() {
	t := k.t
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: k.clientTLS()}}
	base := k.leader(t).Client + "/debug/pprof/"
	for name, path := range map[string]string{"cpu": "profile?seconds=20", "allocs": "allocs?seconds=10", "heap": "heap?gc=1"} {
		body, err := open(servers.Context(t), client, http.MethodGet, base+path, nil)
		check(t, err)
		profile, err := io.ReadAll(body)
		check(t, errors.Join(err, body.Close()))
		check(t, os.WriteFile(filepath.Join(*profiles, filepath.Base(t.Name())+"."+name), profile, 0o600))
	}
}

// counters has what the members and the machine have used so far.
type counters struct {
	at                  time.Time
	cpu                 time.Duration
	toDevice, byMembers int64
	machine             procstat.MachineTimes
}

func (k *kubernetes) readCounters() (c counters) {
	t := k.t
	t.Helper()
	var err error
	c.toDevice, err = procstat.DeviceWrites(k.Members[0].DataDir) // first, because it waits for the disk
	check(t, err)
	for _, m := range k.Members {
		cpu, err := procstat.CPU(m.Pid())
		check(t, err)
		written, err := procstat.Writes(m.Pid())
		check(t, err)
		c.cpu += cpu
		c.byMembers += written
	}
	c.machine, err = procstat.MachineCPU()
	check(t, err)
	c.at = time.Now()
	return c
}

// quantile returns the value below which a share of the values lie.
func quantile(values []float64, share float64) float64 {
	return slices.Sorted(slices.Values(values))[int(share*float64(len(values)))]
}
