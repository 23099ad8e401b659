package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestFlags(t *testing.T) {
	tests := []struct {
		args string
		err  string // "" = none
	}{
		{"", ""},
		{"--workloads get,put --connections 3 --servers etcd --members 5", ""},
		{"--servers etcd,other,witan --against bin/witan-before", ""},
		{"--servers other,witan", `"other" needs --against`},
		{"--workloads got", `there is no "got"`},
		{"--servers consul", `there is no "consul"`},
		{"--value-size -1", "--value-size: -1 is not between"},
		{"--members 10 --rounds 0", "--members: 10 is not between"},
		{"--members 10 --rounds 0", "--rounds: 0 is not between"},
		{"--duration 0s", "must be positive"},
		{"--workloads ,", "an empty list"},
		{"--scale 10 --memory-limit 256MiB --restart", ""},
		{"--scale 0", "--scale: 0 is not between"},
		{"--restart --write", "the tables cannot show"},
		{"--sizing --sizes 10,20", ""},
		{"--sizing --sizes 0", "--sizes: 0 is not between"},
		{"--sizing --keys 10", "--sizing has its own"},
		{"--uses --workloads lock,claim-delayed --jobs 10", ""},
		{"--uses --workloads put", `there is no "put"`},
		{"--uses --servers etcd", "--uses has its own"},
		{"--uses --members 3", "--uses has its own"},
		{"--uses --v3", "--uses has its own"},
		{"get", `unexpected argument "get"`},
	}
	for _, tt := range tests {
		t.Run(tt.args, func(t *testing.T) {
			_, err := parseFlags(strings.Fields(tt.args), new(bytes.Buffer))
			switch {
			case tt.err == "" && err != nil:
				t.Error(err)
			case tt.err != "" && (err == nil || !strings.Contains(err.Error(), tt.err)):
				t.Errorf("got %v, want %q in it", err, tt.err)
			}
		})
	}
}

func TestFlagsReplaceOnlyWhatAWorkloadUses(t *testing.T) {
	o, err := parseFlags(strings.Fields("--workloads put,queue-10k,queue --keys 7 --jobs 5 --members 3 --scale 2"), new(bytes.Buffer))
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, w := range o.selected() {
		got += w.title() + "\n"
	}
	const want = `list a queue with one job, after 0 jobs, 3 members
list a queue with one job, after 10 jobs, 3 members
PUT of 64 B, 64 connections, 14 keys, 3 members
`
	if got != want {
		t.Errorf("got:\n%s", got)
	}
}

// TestSeriesOnlyGrow checks that no workload finds more in shared servers than its title says.
func TestSeriesOnlyGrow(t *testing.T) {
	list := workloads()
	for i, w := range list[1:] {
		last := list[i]
		if w.series == "" || w.series != last.series {
			continue
		}
		if w.members != last.members || w.keys < last.keys || w.jobs < last.jobs || w.updates < last.updates ||
			last.keys > 0 && w.valueSize != last.valueSize {
			t.Errorf("%s cannot follow %s on the same servers", w.name, last.name)
		}
	}
}
