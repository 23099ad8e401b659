package observe

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// maxScrapes is how many requests for /metrics are served at once. More get 503.
const maxScrapes = 8

// Config configures an Observer. The zero Config is valid.
type Config struct {
	// Logger is the process's logger. Its level is the initial one.
	Logger zerolog.Logger

	// AccessLog logs every request, whatever the log level. Without it,
	// requests are logged at debug level.
	AccessLog bool

	// Tracer makes a span of each request. Nil turns tracing off.
	Tracer trace.Tracer

	// Version and Commit are the labels of witan_build_info.
	Version, Commit string
}

// Observer holds the metrics, the log level and the tracer of a process. It is
// safe for concurrent use.
type Observer struct {
	config   Config
	level    logLevel
	log      zerolog.Logger // follows level
	always   zerolog.Logger // writes info lines at any level
	registry *prometheus.Registry
	metrics  http.Handler
	requests *requestMetrics
	calls    *callMetrics

	// httpCalls are in the registry unserved, from which metrics are only derived.
	httpCalls *callMetrics
	unserved  *prometheus.Registry

	// epoch is what durations are measured from: time.Since reads one clock,
	// and time.Now two.
	epoch time.Time
}

// New returns an Observer with the metrics of the process and the Go runtime.
func New(c Config) *Observer {
	o := &Observer{
		config:   c,
		always:   c.Logger.Level(zerolog.InfoLevel),
		registry: prometheus.NewRegistry(),
		requests: newRequestMetrics(),
		unserved: prometheus.NewRegistry(),
		epoch:    time.Now(),
	}
	o.log = o.level.control(c.Logger)
	o.metrics = promhttp.HandlerFor(prometheus.GathererFunc(o.gather), promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes})
	build := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "witan_build_info", Help: "Always 1. The labels name the build.",
		ConstLabels: prometheus.Labels{"version": c.Version, "commit": c.Commit},
	})
	build.Set(1)
	o.calls, o.httpCalls = newCallMetrics(o.registry), newCallMetrics(o.unserved)
	o.Register(build, o.requests.durations, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return o
}

// Logger returns Config.Logger with a level that ServeLogLevel changes. Loggers
// derived from it follow that level too.
func (o *Observer) Logger() zerolog.Logger { return o.log }

// Tracer returns Config.Tracer, which is nil if tracing is off.
func (o *Observer) Tracer() trace.Tracer { return o.config.Tracer }

// Register adds collectors to /metrics. It panics if a name is taken.
func (o *Observer) Register(all ...prometheus.Collector) { o.registry.MustRegister(all...) }

// Registerer returns the registry of /metrics, for packages that must not import this one.
func (o *Observer) Registerer() prometheus.Registerer { return o.registry }

// Gauge adds a gauge to /metrics. Each scrape calls value, possibly concurrently.
func (o *Observer) Gauge(name, help string, value func() float64) {
	o.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
}

// ServeMetrics handles /metrics.
func (o *Observer) ServeMetrics(w http.ResponseWriter, r *http.Request) {
	// A client that does not read must not hold one of maxScrapes forever.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(httpserver.WriteTimeout))
	o.metrics.ServeHTTP(w, r)
}
