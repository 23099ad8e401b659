package controlplane

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file compares the storage errors that kube-apiserver logs on witan with those on etcd. It compares their kinds,
// because how often each occurs is a matter of timing.

const (
	connectionLost = "the connection to a member has failed"
	callerGaveUp   = "the API server has given up a request"
	sentElsewhere  = "the client has retried what a member did not accept"
	cacheRefilled  = "cacher.go: Terminating all watchers from cacher"
)

// occasionalOnEtcd has the kinds that depend on timing, so that one control run may lack them. Add only what a run on
// etcd has logged. callerGaveUp is the exception, because it does not come from the store.
var occasionalOnEtcd = []string{
	connectionLost, callerGaveUp, cacheRefilled,
	"etcdserver: leader changed",
	"etcdserver: no leader",
	"etcdserver: request timed out",
	"etcdserver: mvcc: required revision has been compacted",
}

var (
	// A warning or an error of klog, with its source file, or a line of the etcd client's own logger.
	problemLine = regexp.MustCompile(`^(?:[WEF]\d{4} \S+ +\d+ (\w+\.go):\d+\] |\{"level":)(.*)`)
	// The store's error within a message. The first pattern that matches applies.
	storeErrors = []*regexp.Regexp{
		regexp.MustCompile(`(etcdserver: [^"\\;}]*)`),
		regexp.MustCompile(`rpc error: code = (\w+ desc = [^"]*)`),
	}
	// The texts of gRPC's transport, and of a context. Neither comes from the store.
	transportError = regexp.MustCompile(`createTransport failed|error reading from server|connection error|transport is closing|` +
		`connection is draining|received prior goaway|the connection is closing`)
	contextError = regexp.MustCompile(`context canceled|context deadline exceeded|client connection is closing`)
	// A starting member rejects calls so that the client tries another. etcd lets them wait, so it has no such error.
	// A load limit rejects writes with the second text too, so only a rejection that outlasts the retries counts as an error.
	notAccepted = regexp.MustCompile(`retrying of unary invoker failed.*desc = (the member has not started yet|there is no connection available)`)
	// The files of k8s.io/apiserver/pkg/storage that log, and the reflector that fills a watch cache.
	storageFile = regexp.MustCompile(`^(cacher|cache_watcher|compact|compactor|delegator|errors|feature_support_checker|` +
		`reflector|stats|store|watch_cache|watch_progress|watcher)\.go$`)
	number = regexp.MustCompile(`\d+`)
)

// storageErrorKind returns what a line of the log says about the store, without details, or "" if it says nothing.
func storageErrorKind(line string) string {
	match := problemLine.FindStringSubmatch(line)
	if match == nil {
		return ""
	}
	file, message := match[1], match[2]
	kind := ""
	if storageFile.MatchString(file) {
		kind = file + ": " + message
	}
	for _, pattern := range storeErrors {
		if found := pattern.FindStringSubmatch(message); found != nil {
			kind = found[1]
			break
		}
	}
	switch {
	case transportError.MatchString(message):
		return connectionLost
	case notAccepted.MatchString(message):
		return sentElsewhere
	case contextError.MatchString(kind):
		return callerGaveUp
	case strings.HasPrefix(kind, cacheRefilled):
		return cacheRefilled
	}
	return number.ReplaceAllString(strings.TrimSpace(kind), "N")
}

// logComparison remembers the kinds of storage errors in a control run.
type logComparison struct{ onEtcd map[string]int }

// check takes the API server's log from a run on etcd, and later from the same run on witan.
func (c *logComparison) check(t *testing.T, binary, log string) {
	t.Helper()
	kinds, examples := map[string]int{}, map[string]string{}
	for line := range strings.Lines(log) {
		if kind := storageErrorKind(line); kind != "" {
			kinds[kind]++
			examples[kind] = line
		}
	}
	var summary strings.Builder
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		fmt.Fprintf(&summary, "\n%5d  %s", kinds[kind], kind)
	}
	t.Logf("storage errors in the API server's log:%s", &summary)
	if binary == etcdBinary() {
		c.onEtcd = kinds
		return
	}
	for kind, example := range examples {
		if c.onEtcd[kind] == 0 && kind != sentElsewhere && !slices.Contains(occasionalOnEtcd, kind) {
			t.Errorf("only on witan, the API server has logged %q:\n%s", kind, example)
		}
	}
}

func TestStorageErrorKind(t *testing.T) {
	const (
		klog   = "0104 19:46:00.246000   31444 "
		client = `{"level":"warn","logger":"etcd-client","msg":"retrying of unary invoker failed","error":"rpc error: code = `
	)
	for line, want := range map[string]string{
		client + `Unavailable desc = etcdserver: leader changed"}`:                                               "etcdserver: leader changed",
		client + `Unavailable desc = error reading from server: EOF"}`:                                           connectionLost,
		client + `Unavailable desc = the member has not started yet: it waits"}`:                                 sentElsewhere,
		client + `Unavailable desc = there is no connection available"}`:                                         sentElsewhere,
		"E" + klog + `status.go:71] err="rpc error: code = Unavailable desc = there is no connection available"`: "Unavailable desc = there is no connection available",
		client + `Canceled desc = context canceled"}`:                                                            callerGaveUp,
		client + `Internal desc = replica 12 is closed"}`:                                                        "Internal desc = replica N is closed",
		"E" + klog + `status.go:71] err="EtcdError{desc:\"etcdserver: no space\"}"`:                              "etcdserver: no space",
		"W" + klog + "cacher.go:182] Terminating all watchers from cacher pods":                                  cacheRefilled,
		"E" + klog + "watcher.go:9] etcd event received with PrevKv=nil":                                         "watcher.go: etcd event received with PrevKv=nil",
		"E" + klog + `wrap.go:53] "Timeout or abort while handling" context canceled`:                            "",
		"I" + klog + "compact.go:1] etcd: compacted rev (12), endpoints ([127.0.0.1])":                           "",
	} {
		if got := storageErrorKind(line + "\n"); got != want {
			t.Errorf("%s\nis of the kind %q, want %q", line, got, want)
		}
	}
}
