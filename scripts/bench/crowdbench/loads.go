package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// load is a row of the table.
type load struct {
	name, label string
	size        int // clients or requests, at -scale 1
	fixedSize   bool
	sharesConn  bool // the requests have one connection, so open files do not limit them
	servers     servers
	run         crowd
}

// crowd runs n clients or requests, and counts their outcomes in t. It fails only if it cannot set up the load.
// Its connections stay open until ctx ends.
type crowd func(ctx context.Context, c *procs.Cluster, n int, t *tally) error

var loads = []load{
	{name: "followers", label: "Followers of a service with 500 instances", size: 500, servers: oneMember, run: followService},
	{name: "list", label: "Lists of a v2 directory of 350 KB", size: 600, servers: oneMember, run: listDirectory},
	{name: "get", label: "Reads of a v3 value of 350 KB, gRPC", size: 600, servers: oneMember, run: getLargeValue},
	{name: "downloads", label: "Downloads of 900 KB at 1 Mbit/s", size: 50, servers: oneMember, run: downloadSlowly},
	{name: "small-puts", label: "Small puts while a voter stalls, gRPC", size: 12_000, sharesConn: true, servers: twoVoters, run: putOverGRPC(1)},
	{name: "large-puts", label: "Puts of 70 KB while a voter stalls, gRPC", size: 3_000, sharesConn: true, servers: twoVoters, run: putOverGRPC(70_000)},
	{name: "http-puts", label: "Puts of 70 KB while a voter stalls, HTTP", size: 3_000, servers: twoVoters, run: putOverHTTP(70_000)},
	{name: "barriers", label: "Waiters that time out, 1,000 at each barrier", size: barrierSize, servers: oneMember, run: waitAtBarriers},
	{name: "logins", label: "Logins of 700 users, gRPC", size: users, servers: oneMember, run: logIn},
	{name: "paused", label: "Paused watchers of a gateway, and a healthy one", size: 6, fixedSize: true, servers: withGateway, run: pauseWatchers},
}

const (
	// spareFiles is what a server needs for its store, its log and its peers.
	spareFiles = 500
	// maxConnections stays below the 28,000 ports from which Linux connects by default.
	maxConnections = 25_000
)

// scaledSize returns the number of clients or requests for -scale, as far as open files allow.
func (l load) scaledSize() (int, error) {
	if l.fixedSize {
		return l.size, nil
	}
	n := l.size * *scale
	if l.sharesConn {
		return n, nil
	}
	// The Go runtime has already raised the soft limit to the hard one, as it does in the servers.
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return 0, err
	}
	if files.Cur <= spareFiles {
		return 0, fmt.Errorf("only %d files may be open; raise the limit with ulimit -n", files.Cur)
	}
	return min(n, int(min(files.Cur-spareFiles, maxConnections))), nil
}

// choose returns the loads with these names, which are separated by commas.
func choose(names string) ([]load, error) {
	known := namesOf(loads)
	var chosen []load
	for name := range strings.SplitSeq(names, ",") {
		i := slices.Index(known, name)
		if i < 0 {
			return nil, fmt.Errorf("-loads: %q is not one of %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, loads[i])
	}
	return chosen, nil
}

func namesOf(list []load) []string {
	var names []string
	for _, l := range list {
		names = append(names, l.name)
	}
	return names
}
