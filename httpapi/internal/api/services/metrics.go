package services

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
)

// The bounds of the metrics (docs/monitoring.md). Clients choose the names, so they could make any number of series.
const (
	maxNamedServices = 500
	maxLabelBytes    = 255
	maxLoggedNames   = 20

	censusTimeout = 3 * time.Second

	// Scrapes share a census for censusShare times as long as it took, which bounds its part of the CPU.
	censusShare = 50
)

var (
	instancesDesc   = prometheus.NewDesc("witan_service_instances", "Instances of a service, including those that are draining.", []string{"service"}, nil)
	downDesc        = prometheus.NewDesc("witan_service_down_instances", "Instances of a service that are down.", []string{"service"}, nil)
	unnamedDownDesc = prometheus.NewDesc("witan_unnamed_down_instances", "Instances that are down, in the services that witan_service_down_instances omits.", nil, nil)
	unnamedDesc     = prometheus.NewDesc("witan_unnamed_services",
		"Services that witan_service_instances omits, because of --metrics-user or a limit. Those that are down have no instance.", []string{"state"}, nil)
)

// Metrics counts the instances when it is scraped. Anybody may scrape, so it names only the services that one user
// may read. It counts the others together, which is enough for an alert, and leaves their names to the log.
type Metrics struct {
	policy  *Policy
	user    string
	closing context.Context
	log     zerolog.Logger

	busy   chan struct{} // a semaphore for the rest
	last   census        // the last that succeeded
	names  []string      // of last, those with the fewest instances first
	failed bool          // last is out of date
	until  time.Time     // when the next census is due
}

// NewMetrics returns a collector that reads the keys until closing ends. An empty user means guests.
func NewMetrics(closing context.Context, p *Policy, user string, log zerolog.Logger) *Metrics {
	return &Metrics{policy: p, user: user, closing: closing, log: log, busy: make(chan struct{}, 1)}
}

// Describe implements prometheus.Collector.
func (*Metrics) Describe(out chan<- *prometheus.Desc) {
	out <- instancesDesc
	out <- downDesc
	out <- unnamedDownDesc
	out <- unnamedDesc
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(out chan<- prometheus.Metric) {
	m.busy <- struct{}{}
	defer func() { <-m.busy }()
	if began := time.Now(); !began.Before(m.until) {
		m.failed = m.update() != nil
		m.until = began.Add(min(censusShare*time.Since(began), time.Minute))
	}
	if m.failed { // a part of the keys would make healthy services look dead
		return
	}
	grant := m.policy.guard.LastKnownGrant(m.user)
	rights := strictRights(m.policy.guard, grant.Grant, grant.V3())
	var named, up, down, downInstances float64
	for _, name := range m.names {
		switch t := m.last[name]; {
		case named < maxNamedServices && len(name) <= maxLabelBytes && utf8.ValidString(name) && rights.readsAll(name, t):
			named++
			out <- prometheus.MustNewConstMetric(instancesDesc, prometheus.GaugeValue, float64(t.instances), name)
			out <- prometheus.MustNewConstMetric(downDesc, prometheus.GaugeValue, float64(t.down), name)
		case t.instances > 0:
			up++
			downInstances += float64(t.down)
		default:
			down++
			downInstances += float64(t.down)
		}
	}
	out <- prometheus.MustNewConstMetric(unnamedDownDesc, prometheus.GaugeValue, downInstances)
	out <- prometheus.MustNewConstMetric(unnamedDesc, prometheus.GaugeValue, up, "up")
	out <- prometheus.MustNewConstMetric(unnamedDesc, prometheus.GaugeValue, down, "down")
}

// update takes a census, and logs the services that are down and were not in the last. So the log also names
// those that died before the member started.
func (m *Metrics) update() error {
	ctx, cancel := context.WithTimeout(m.closing, censusTimeout)
	defer cancel()
	next, err := m.last.next(ctx, m.policy)
	if err != nil {
		return err
	}
	m.names = slices.SortedFunc(maps.Keys(next), func(a, b string) int {
		return cmp.Or(cmp.Compare(next[a].instances, next[b].instances), cmp.Compare(a, b))
	})
	died := slices.DeleteFunc(slices.Clone(m.names), func(name string) bool {
		last, known := m.last[name]
		return next[name].instances > 0 || known && last.instances == 0
	})
	if len(died) > 0 {
		m.log.Info().Int("count", len(died)).Strs("services", died[:min(len(died), maxLoggedNames)]).Msg("services have lost their last instance")
	}
	m.last = next
	return nil
}
