//go:build e2e

package etcdclients

import (
	"fmt"
	"strings"
	"testing"
)

// tools is where targets.mk installs the libraries.
const tools = repo + "bin/tools/etcdclients/"

// client is a library, with the program that tells the story through it.
type client struct {
	name    string
	version string
	// manifest is the file in testdata that pins the version, and pin is how it does so, with %s for the version.
	manifest, pin string

	command    []string
	withoutTLS bool
	gaps       map[string]gap // by step
}

// gap is a step that a library does not pass on etcd either.
type gap struct {
	outcome string // in place of the story's
	reason  string
	// onlyOnEtcd says that the step must pass on witan. docs/differences.md lists the difference.
	onlyOnEtcd bool
}

// lacks is the gap of a library that has no call for a step.
func lacks(feature string) gap {
	return gap{outcome: "lacking", reason: "the library has no " + feature}
}

var clients = []client{
	{
		name: "jetcd", version: "0.8.7", manifest: "java/pom.xml", pin: "<version>%s</version>",
		// This JVM runs for seconds, so optimising costs more than it saves.
		command: []string{
			"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", tools + "java/classes:" + tools + "java/lib/*", "story.Main",
		},
		gaps: map[string]gap{
			"stm":                  lacks("software transactions"),
			"renewal-after-expiry": keepsExpiredToken,
		},
	},
	{
		name: "etcd3", version: "1.1.2", manifest: "node/package.json", pin: `"etcd3": "%s"`,
		command: []string{"env", "NODE_PATH=" + tools + "node/node_modules", "node", "testdata/node/main.js"},
		gaps: map[string]gap{
			"snapshot":             sendsNoToken,
			"watch-after-expiry":   keepsExpiredToken,
			"renewal-after-expiry": keepsExpiredToken,
		},
	},
	{
		name: "etcd-client", version: "0.21.1", manifest: "rust/Cargo.toml", pin: `etcd-client = { version = "=%s"`,
		command: []string{tools + "cargo/debug/story"},
		gaps: map[string]gap{
			"stm":                lacks("software transactions"),
			"watch-after-expiry": keepsExpiredToken,
			"renewal-after-expiry": {
				outcome: "refused", onlyOnEtcd: true,
				reason: "etcd with TLS rejects the token only after the headers, too late for the library to log in again",
			},
		},
	},
	{
		name: "aetcd", version: "1.0.0", manifest: "python/requirements.txt", pin: "aetcd==%s\n",
		command:    []string{tools + "python/bin/python3", "-B", "testdata/python/story_aetcd.py"},
		withoutTLS: true,
		gaps: map[string]gap{
			"unknown-ca":             lacks("TLS"),
			"pages":                  lacks("limit or revision for a read"),
			"compacted-read":         lacks("revision for a read"),
			"hash":                   sendsNoToken,
			"election":               lacks("elections"),
			"namespace":              lacks("namespaces"),
			"stm":                    lacks("software transactions"),
			"users":                  lacks("calls for users and roles"),
			"watch-progress":         dropsEmptyResponses,
			"forbidden-watch":        ignoresCancellation,
			"get-after-expiry":       keepsExpiredToken,
			"watch-after-expiry":     ignoresCancellation,
			"token-kept-by-renewals": lacks("stream of renewals"),
			"renewal-after-expiry":   keepsExpiredToken,
		},
	},
	{
		name: "etcd3gw", version: "2.8.0", manifest: "python/requirements.txt", pin: "etcd3gw==%s\n",
		command: []string{tools + "python/bin/python3", "-B", "testdata/python/story_etcd3gw.py"},
		gaps: map[string]gap{
			"election":               lacks("elections"),
			"namespace":              lacks("namespaces"),
			"stm":                    lacks("software transactions"),
			"maintenance":            lacks("calls for alarms and defragmentation"),
			"hash":                   lacks("call for hashes"),
			"snapshot":               lacks("call for snapshots"),
			"users":                  lacks("calls for users and roles"),
			"watch-progress":         dropsEmptyResponses,
			"forbidden-watch":        ignoresCancellation,
			"compacted-watch":        ignoresCancellation,
			"get-after-expiry":       keepsExpiredToken,
			"watch-after-expiry":     ignoresCancellation,
			"token-kept-by-renewals": lacks("stream of renewals"),
			"renewal-after-expiry":   keepsExpiredToken,
		},
	},
}

var (
	dropsEmptyResponses = gap{outcome: "silent", reason: "the library passes on only the events of a response"}
	ignoresCancellation = gap{outcome: "silent", reason: "the library does not notice that the server has canceled the watch"}
	sendsNoToken        = gap{outcome: "refused", reason: "the library sends this call without its token"}
	keepsExpiredToken   = gap{outcome: "refused", reason: "the library does not log in again for this call"}
)

// checkVersion fails if the manifest or the manual names another version than the table. The programs in Java and Rust
// cannot ask their library what it lacks, so whoever upgrades one has to come to the table and review its gaps.
func (c client) checkVersion(t *testing.T) {
	for path, text := range map[string]string{
		"testdata/" + c.manifest: fmt.Sprintf(c.pin, c.version),
		repo + "docs/clients.md": c.name + " " + c.version,
	} {
		if !strings.Contains(readFile(t, path), text) {
			t.Errorf("%s does not contain %q", path, text)
		}
	}
}
