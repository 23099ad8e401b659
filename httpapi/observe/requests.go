package observe

import (
	"maps"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Method is a value of the method label: an HTTP method, or a kind of GET.
type Method int

// The kinds of GET that are counted apart, because they take much longer. See SetMethod.
const (
	QuorumGet Method = iota
	Watch
	get
	put
	post
	del
	patch
	head
	otherMethod
)

func (m Method) String() string {
	return [...]string{"QGET", "WATCH", "GET", "PUT", "POST", "DELETE", "PATCH", "HEAD", "other"}[m]
}

func methodOf(name string) Method {
	switch name {
	case http.MethodGet:
		return get
	case http.MethodPut:
		return put
	case http.MethodPost:
		return post
	case http.MethodDelete:
		return del
	case http.MethodPatch:
		return patch
	case http.MethodHead:
		return head
	}
	return otherMethod
}

const requestDurations = "witan_http_request_duration_seconds"

var durationBuckets = []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10}

// requestMetrics is the histogram of requests, with a cache that finds a series
// without a lock.
type requestMetrics struct {
	durations *prometheus.HistogramVec

	mu     sync.Mutex                                        // held to replace series
	series atomic.Pointer[map[seriesKey]prometheus.Observer] // a stored map is never changed
}

type seriesKey struct {
	route  string
	method Method
	status int
}

func newRequestMetrics() *requestMetrics {
	m := &requestMetrics{durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    requestDurations,
		Help:    "Time from a request's head to its answer. For a plain watch on a member, until it begins to wait.",
		Buckets: durationBuckets,
	}, []string{"route", "method", "code"})}
	m.series.Store(&map[seriesKey]prometheus.Observer{})
	return m
}

func (m *requestMetrics) observe(route string, method Method, status int, took time.Duration) {
	key := seriesKey{route, method, status}
	series, ok := (*m.series.Load())[key]
	if !ok {
		series = m.durations.WithLabelValues(route, method.String(), strconv.Itoa(status))
		m.mu.Lock()
		all := maps.Clone(*m.series.Load())
		all[key] = series
		m.series.Store(&all)
		m.mu.Unlock()
	}
	series.Observe(took.Seconds())
}
