package nameserver

import (
	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
)

// results counts queries by what became of them.
type results struct {
	all                        *prometheus.CounterVec
	byRcode                    map[int]prometheus.Counter
	noData, truncated, dropped prometheus.Counter
}

func newResults() results {
	all := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "witan_dns_queries_total", Help: "DNS queries, by their result.",
	}, []string{"result"})
	counter := func(result string) prometheus.Counter { return all.WithLabelValues(result) }
	return results{
		all: all, noData: counter("nodata"), truncated: counter("truncated"), dropped: counter("dropped"),
		byRcode: map[int]prometheus.Counter{
			dns.RcodeSuccess:        counter("answered"),
			dns.RcodeNameError:      counter("nxdomain"),
			dns.RcodeServerFailure:  counter("servfail"),
			dns.RcodeRefused:        counter("refused"),
			dns.RcodeFormatError:    counter("formerr"),
			dns.RcodeNotImplemented: counter("notimp"),
			dns.RcodeBadVers:        counter("badvers"),
		},
	}
}

// of returns the counter for a response.
func (r *results) of(m *dns.Msg) prometheus.Counter {
	switch {
	case m.Truncated:
		return r.truncated
	case m.Rcode == dns.RcodeSuccess && len(m.Answer) == 0:
		return r.noData
	}
	return r.byRcode[m.Rcode]
}
