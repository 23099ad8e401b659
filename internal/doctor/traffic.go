package doctor

import (
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Traffic counts a member's requests for keys and leases since it started. Requests that wait on
// purpose (watches, locks, streams) and those of monitoring and administration are left out.
type Traffic struct {
	Reads   uint64   `json:"reads"`
	Writes  uint64   `json:"writes"`
	Failed  uint64   `json:"failed"`  // of both, those that ended with an error of the server
	Latency []Bucket `json:"latency"` // ascending; the slowest requests are in none
}

// Bucket counts the requests that took at most Seconds.
type Bucket struct {
	Seconds float64 `json:"seconds"`
	Count   uint64  `json:"count"`
}

// effect is what a request counts as. The zero value means nothing.
type effect int

const (
	reads effect = iota + 1
	writes
)

var (
	// keyRoutes are the labels of the routes whose method says what they do.
	keyRoutes = []string{"/v2/keys", "/v2/batch", "/v2/history", "/v2/changes", "/v2/events", "/v2/search", "/v2/services", "/v2/settings", "/v3/keys"}
	// keyCalls are the calls of v3, by their names in gRPC and their paths in JSON.
	keyCalls = map[string]effect{
		"Range": reads, "/v3/kv/range": reads,
		"Put": writes, "/v3/kv/put": writes,
		"DeleteRange": writes, "/v3/kv/deleterange": writes,
		"Txn": writes, "/v3/kv/txn": writes,
		"LeaseGrant": writes, "/v3/lease/grant": writes,
		"LeaseRevoke": writes, "/v3/lease/revoke": writes, "/v3/kv/lease/revoke": writes,
		"LeaseTimeToLive": reads, "/v3/lease/timetolive": reads, "/v3/kv/lease/timetolive": reads,
	}
	// serverCodes are the codes of gRPC that stand for a status of 500 or more.
	serverCodes = []string{"Unknown", "DeadlineExceeded", "Unimplemented", "Internal", "Unavailable", "DataLoss"}
)

// effectOf classifies a series of either histogram. A gRPC call is in both, and counts in its own.
func effectOf(labels map[string]string) effect {
	route, method := labels["route"], labels["method"]
	switch {
	case method == "WATCH":
		return 0
	case !slices.Contains(keyRoutes, route):
		return keyCalls[route+labels["grpc_method"]]
	case method == http.MethodPut || method == http.MethodPost || method == http.MethodDelete || method == http.MethodPatch:
		return writes
	}
	return reads
}

func trafficOf(metrics string) Traffic {
	t, within := Traffic{Latency: []Bucket{}}, map[float64]uint64{}
	for _, name := range []string{"witan_http_request_duration_seconds_bucket", "witan_grpc_call_duration_seconds_bucket"} {
		for _, s := range seriesOf(metrics, name) {
			bound, err := strconv.ParseFloat(s.labels["le"], 64)
			effect, count := effectOf(s.labels), uint64(s.value)
			switch {
			case effect == 0 || err != nil:
				continue
			case !math.IsInf(bound, 1):
				within[bound] += count
				continue
			case effect == reads:
				t.Reads += count
			default:
				t.Writes += count
			}
			if strings.HasPrefix(s.labels["code"], "5") || slices.Contains(serverCodes, s.labels["grpc_code"]) {
				t.Failed += count
			}
		}
	}
	for _, bound := range slices.Sorted(maps.Keys(within)) {
		t.Latency = append(t.Latency, Bucket{bound, within[bound]})
	}
	return t
}
