package main

import (
	"context"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// api holds all that differs between the comparisons of v2 and of v3.
type api struct {
	etcd, witan product // without the settings that come from flags and scripts
	builtin     string  // the directory of its scripts
	encodings   []encoding
	deviations  []deviation
	generate    func(seed uint64, o options) []script

	// attach prepares a player whose servers have just started, and gives it its verbs.
	attach func(ctx context.Context, pl *player) error
}

// apis has the values of --api.
var apis = map[string]api{
	"v2": {
		etcd:    product{name: "etcd", config: procs.Config{Kind: procs.Etcd, Binary: "etcd", Extra: []string{"--logger", "capnslog"}}}, // etcd's default
		witan:   product{name: "witan", config: procs.Config{Kind: procs.Witan, Extra: []string{"--event-history", "1000", "--auth-guest", "all"}}},
		builtin: builtinV2, encodings: []encoding{""}, deviations: deviations(), attach: attachV2,
		generate: func(seed uint64, o options) []script { return []script{generate(seed, o.requests, o.groups)} },
	},
	"v3": {
		etcd:    product{name: "etcd", v3: true, config: procs.Config{Kind: procs.Etcd37, Binary: "bin/test/etcd-3.7", Extra: []string{"--unsafe-no-fsync"}}},
		witan:   product{name: "witan", v3: true, config: procs.Config{Kind: procs.Witan}},
		builtin: builtinV3, encodings: []encoding{overGRPC, overJSON}, deviations: deviationsV3(), attach: attachV3,
		generate: func(seed uint64, o options) []script {
			return []script{generateV3(seed, o.requests), generateV3Auth(seed, o.requests/3)}
		},
	},
}
