package coordapi

import (
	"cmp"
	"context"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// The bounds of the metrics (docs/monitoring.md). Clients choose the names, so they could make any number of series.
const (
	maxShownQueues      = 100
	maxShownSubscribers = 100

	maxMetricCount = 100_000 // each count stops here
	maxSurveyWork  = 500_000 // keys, for the queues and again for the topics
	surveyTimeout  = 3 * time.Second

	// Scrapes share a survey for surveyShare times as long as it took, which bounds its part of the CPU.
	surveyShare = 50
)

var (
	queueJobs = prometheus.NewDesc("witan_queue_jobs", "Jobs of a queue, by state.", []string{"queue", "state"}, nil)
	oldestJob = prometheus.NewDesc("witan_queue_oldest_job_age_seconds", "Age of the oldest job that is ready, or 0.", []string{"queue"}, nil)
	lagDesc   = prometheus.NewDesc("witan_subscriber_lag_messages", "Kept messages after a subscriber's position.", []string{"topic", "subscriber"}, nil)
	truncated = prometheus.NewDesc("witan_metrics_truncated", "1 if a limit has left out series of queues or subscribers, or has cut a count short.", []string{"of"}, nil)
)

// Metrics collects the depth of queues and the lag of subscribers from a member's own copy, when it is scraped.
type Metrics struct {
	keys    *keys
	store   coord.Store
	mayShow func(store.Key) bool

	busy  chan struct{} // a semaphore for the rest
	last  []prometheus.Metric
	until time.Time // when last is out of date
	ages  jobAges
}

// Metrics returns a collector that checks no permissions. mayShow does: it reports whether all below a
// directory may be shown to whoever scrapes.
func (s *Server) Metrics(mayShow func(store.Key) bool) *Metrics {
	k := &keys{backend: s.config.Unchecked, config: &s.config}
	return &Metrics{keys: k, store: coord.Store{Keys: k, Local: &s.local}, mayShow: mayShow, busy: make(chan struct{}, 1)}
}

// Describe implements prometheus.Collector.
func (*Metrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{queueJobs, oldestJob, lagDesc, truncated} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(out chan<- prometheus.Metric) {
	m.busy <- struct{}{}
	defer func() { <-m.busy }()
	if began := time.Now(); !began.Before(m.until) {
		ctx, cancel := context.WithTimeout(m.keys.config.Closing, surveyTimeout)
		defer cancel()
		m.last = append(m.queues(ctx), m.subscribers(ctx)...)
		m.until = began.Add(min(surveyShare*time.Since(began), time.Minute))
	}
	for _, metric := range m.last {
		out <- metric
	}
}

// survey calls look for each directory in parent that may be shown, and reports whether it has seen them all.
func (m *Metrics) survey(ctx context.Context, parent string, look func(dir coord.Node, c *coord.Counter) error) (whole bool) {
	c := &coord.Counter{Max: maxMetricCount}
	whole = true
	for n, err := range m.store.Children(ctx, parent, coord.Read{Limit: defaultPage, KeysOnly: true, Stale: true}) {
		if err != nil || ctx.Err() != nil || c.Work >= maxSurveyWork {
			return false
		}
		if c.Work += nameWork; c.Work >= maxSurveyWork/2 { // a few long queues must not hide all others
			c.Max = maxMetricCount / 100
		}
		if n.Dir && m.mayShow(store.ParseKey(n.Key)) {
			whole = isLabel(n.Name()) && look(n, c) == nil && whole
		}
	}
	return whole
}

func isLabel(name string) bool { return len(name) <= maxNameBytes && utf8.ValidString(name) }

// queues returns the series of the queues with the most jobs.
func (m *Metrics) queues(ctx context.Context) []prometheus.Metric {
	type queue struct {
		name string
		coord.QueueCounts
	}
	var all []queue
	whole := m.survey(ctx, coord.QueuesDir, func(dir coord.Node, c *coord.Counter) error {
		counts, err := coord.Queue{Store: m.store, Dir: dir.Key}.Count(ctx, c)
		if err == nil {
			all = append(all, queue{dir.Name(), counts})
		}
		return err
	})
	now := m.keys.config.Now()
	m.ages.mark(m.keys.index.Load(), now)
	size := func(q queue) int { return q.Ready + q.Claimed + q.Delayed + q.Failed }
	slices.SortStableFunc(all, func(a, b queue) int { return cmp.Compare(size(b), size(a)) })
	var series []prometheus.Metric
	for _, q := range all[:min(len(all), maxShownQueues)] {
		for state, n := range map[string]int{"ready": q.Ready, "claimed": q.Claimed, "delayed": q.Delayed, "failed": q.Failed} {
			series = append(series, gauge(queueJobs, float64(n), q.name, state))
		}
		age := m.ages.of(ctx, m.keys.backend, q.Oldest, now)
		if !q.OldestDue.IsZero() {
			age = max(age, now.Sub(q.OldestDue))
		}
		series, whole = append(series, gauge(oldestJob, age.Seconds(), q.name)), whole && !q.AtLeast
	}
	return append(series, truncation("queues", whole && len(all) <= maxShownQueues))
}

// subscribers returns the series of the subscribers that are furthest behind.
func (m *Metrics) subscribers(ctx context.Context) []prometheus.Metric {
	type lag struct {
		topic string
		coord.Lag
	}
	var all []lag
	whole := m.survey(ctx, coord.TopicsDir, func(dir coord.Node, c *coord.Counter) error {
		lags, _, err := coord.Topic{Store: m.store, Dir: dir.Key}.Lags(ctx, c)
		for _, l := range lags {
			if isLabel(l.Name) {
				all = append(all, lag{dir.Name(), l})
			}
		}
		return err
	})
	slices.SortStableFunc(all, func(a, b lag) int { return cmp.Compare(b.Messages, a.Messages) })
	var series []prometheus.Metric
	for _, l := range all[:min(len(all), maxShownSubscribers)] {
		series, whole = append(series, gauge(lagDesc, float64(l.Messages), l.topic, l.Name)), whole && !l.AtLeast
	}
	return append(series, truncation("subscribers", whole && len(all) <= maxShownSubscribers))
}

func gauge(d *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
}

func truncation(of string, whole bool) prometheus.Metric {
	if whole {
		return gauge(truncated, 0, of)
	}
	return gauge(truncated, 1, of)
}
