package main

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

func TestReportComparesV2WithEtcdsV3(t *testing.T) {
	witan, etcd := product{name: "witan", kind: procs.Witan}, product{name: "etcd", kind: procs.Etcd37}
	s := &scenario{label: "kill", rows: []row{{v2Write, 0.1}, {v3Write, 0.1}}}
	r := newReport([]*scenario{s}, []product{witan, etcd})
	for _, n := range []time.Duration{9, 1, 2} {
		unit := n * time.Millisecond
		r.add(s, witan, outcome{stalls: map[*probe]time.Duration{v2Write: 100 * unit, v3Write: 20 * unit}, terms: 1})
		r.add(s, etcd, outcome{stalls: map[*probe]time.Duration{v3Write: 500 * unit}, terms: uint64(n)})
	}
	const want = `| median (maximum) | client | witan | etcd | witan/etcd | wanted |
|---|---|---:|---:|---:|---:|
| kill | v2 write | 200 ms (900) | 1,000 ms (4,500) | 0.20 | at most 0.1, **missed** |
|  | v3 write | 40 ms (180) | 1,000 ms (4,500) | 0.04 | at most 0.1 |
|  | *Raft terms used* | 1 (1) | 2 (9) |  |  |
`
	if got := r.markdown(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
