package observe

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// derived is a metric that is computed from another one at each scrape, as
// PromQL's "sum by" would do it.
type derived struct {
	name, from string
	by         []string                            // the labels that are kept
	as         string                              // a new name for the only label in by
	where      func(labels map[string]string) bool // the series that are summed; nil means all
	count      bool                                // a counter of a histogram's observations
}

// gather returns the registered metrics and those derived from them, by name.
func (o *Observer) gather() ([]*dto.MetricFamily, error) {
	families, err := o.registry.Gather()
	byName := make(map[string]*dto.MetricFamily, len(families))
	for _, f := range families {
		byName[f.GetName()] = f
	}
	unserved, unservedErr := o.unserved.Gather()
	for _, f := range unserved {
		f.Metric = append(f.Metric, byName[f.GetName()].GetMetric()...)
		byName[f.GetName()] = f
	}
	all := etcdMemberMetrics(mainGroup(byName))
	if byName[GatewayMembers] != nil {
		all = etcdProxyMetrics()
	}
	all = append(all, derived{name: "witan_http_requests_total", from: requestDurations, by: []string{"route", "method", "code"}, count: true})
	all = append(all, etcdCallMetrics()...)
	for _, d := range all {
		if f := d.compute(byName[d.from]); len(f.Metric) > 0 {
			families = append(families, f)
		}
	}
	slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return strings.Compare(a.GetName(), b.GetName()) })
	return families, errors.Join(err, unservedErr)
}

// compute sums the series of from, which may be nil.
func (d derived) compute(from *dto.MetricFamily) *dto.MetricFamily {
	out := &dto.MetricFamily{Name: &d.name, Help: new("Derived from " + d.from + "."), Type: from.GetType().Enum()}
	if d.count {
		out.Type = dto.MetricType_COUNTER.Enum()
	}
	sums := map[string]*dto.Metric{}
	for _, m := range from.GetMetric() {
		labels := map[string]string{}
		var kept []*dto.LabelPair
		var key string
		for _, l := range m.Label {
			labels[l.GetName()] = l.GetValue()
			if slices.Contains(d.by, l.GetName()) {
				kept, key = append(kept, &dto.LabelPair{Name: new(cmp.Or(d.as, l.GetName())), Value: l.Value}), key+"\n"+l.GetValue()
			}
		}
		if d.where != nil && !d.where(labels) {
			continue
		}
		if sums[key] == nil {
			sums[key] = &dto.Metric{Label: kept}
			out.Metric = append(out.Metric, sums[key])
		}
		d.add(sums[key], m)
	}
	return out
}

func (d derived) add(sum, m *dto.Metric) {
	switch {
	case d.count:
		sum.Counter = &dto.Counter{Value: new(sum.Counter.GetValue() + float64(m.Histogram.GetSampleCount()))}
	case m.Counter != nil:
		sum.Counter = &dto.Counter{Value: new(sum.Counter.GetValue() + m.Counter.GetValue())}
	case m.Gauge != nil:
		sum.Gauge = &dto.Gauge{Value: new(sum.Gauge.GetValue() + m.Gauge.GetValue())}
	default:
		sum.Histogram = addHistograms(sum.Histogram, m.Histogram)
	}
}

// addHistograms returns the sum of two histograms with the same buckets. a may be nil.
func addHistograms(a, b *dto.Histogram) *dto.Histogram {
	if a == nil {
		return b
	}
	sum := &dto.Histogram{SampleCount: new(a.GetSampleCount() + b.GetSampleCount()), SampleSum: new(a.GetSampleSum() + b.GetSampleSum())}
	for i, bucket := range a.Bucket {
		count := bucket.GetCumulativeCount() + b.Bucket[i].GetCumulativeCount()
		sum.Bucket = append(sum.Bucket, &dto.Bucket{UpperBound: bucket.UpperBound, CumulativeCount: &count})
	}
	return sum
}
