package main

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// scenario is a fault in a kind of cluster. All its rows are measured during the same fault.
type scenario struct {
	name  string // for -rows
	label string
	setup setup
	fault fault
	rows  []row

	// resident, unless it is 0, is the resident memory that the leader has before the fault, in bytes.
	resident int64
	// aftermath is how long the probes continue after they have recovered, in case a second stall follows.
	aftermath time.Duration
	// untilFirst measures the time from the fault to the first response, instead of the longest gap.
	untilFirst bool
}

type row struct {
	probe  *probe
	wanted float64 // the highest acceptable ratio to etcd, or 0 if there is no target
}

// shortAftermath covers the 500 ms after which a witan follower repeats a read.
const shortAftermath = 600 * time.Millisecond

var scenarios = []*scenario{
	{
		name: "kill", label: "The leader gets SIGKILL", fault: killLeader, aftermath: shortAftermath,
		rows: []row{{v2Write, 0.1}, {v3Write, 0.1}, {overlappingWrite, 0.1}},
	},
	{
		name: "kill-secure", label: "SIGKILL, with TLS and passwords", fault: killLeader, aftermath: shortAftermath,
		setup: setup{secure: true},
		rows:  []row{{v2Write, 0.1}, {v3Write, 0.1}},
	},
	{
		name: "kill-large", label: "SIGKILL of a leader of 1 GiB", fault: killLeader, aftermath: shortAftermath,
		resident: 1 << 30,
		rows:     []row{{v2Write, 0}, {v3Write, 0}},
	},
	{
		name: "kill-requests", label: "SIGKILL, with TLS, passwords and five clients", fault: killLeader, aftermath: shortAftermath,
		// At the default cost, etcd's hash of one password takes most of an attempt's 100 ms, and a whole core.
		setup: setup{secure: true, flags: []string{"--bcrypt-cost=4"}},
		rows:  []row{{v3Write, 0.1}, {linearizableRead, 0.1}, {watchEvent, 0.1}, {leaseRenewal, 0.1}, {login, 0.1}},
	},
	{
		name: "start", label: "All three start on their data", fault: restartAll, untilFirst: true,
		rows: []row{{v2Write, 1.5}, {v3Write, 1.5}},
	},
	{
		name: "term", label: "The leader gets SIGTERM", fault: stopLeader, aftermath: shortAftermath,
		rows: []row{{v2Write, 1.2}, {v3Write, 1.2}},
	},
	{
		name: "freeze", label: "The leader freezes", fault: freezeLeader, aftermath: shortAftermath,
		rows: []row{{v2Write, 1.5}, {v3Write, 1.5}},
	},
	{
		name: "break-follower", label: "The links of the client's follower break for 0.3 s", fault: breakFollower, aftermath: shortAftermath,
		setup: setup{proxied: true},
		rows:  []row{{v3Write, 0}, {linearizableRead, 0}, {waitingWrite, 0}, {waitingRead, 0}},
	},
	{
		name: "break-other", label: "The leader's link to the other follower is rejected for 3 s", fault: breakOther, aftermath: 3 * time.Second,
		setup: setup{proxied: true},
		rows:  []row{{v3Write, 0}, {linearizableRead, 0}, {waitingWrite, 0}},
	},
	{
		name: "silence-other", label: "That link is silent for 3 s", fault: silenceOther, aftermath: 3 * time.Second,
		setup: setup{proxied: true},
		rows:  []row{{v3Write, 0}, {linearizableRead, 0}},
	},
}

func scenarioNames() string {
	var names []string
	for _, s := range scenarios {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// choose returns the scenarios whose names match a regular expression.
func choose(pattern string) ([]*scenario, error) {
	matcher, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("-rows: %w", err)
	}
	var chosen []*scenario
	for _, s := range scenarios {
		if matcher.MatchString(s.name) {
			chosen = append(chosen, s)
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("-rows: %q matches none of %s", pattern, scenarioNames())
	}
	return chosen, nil
}
