package observe

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

func answer(status int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write(nil)
	})
}

func serve(h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestRequestMetrics(t *testing.T) {
	o := New(Config{})
	for _, status := range []int{200, 201, 412} {
		serve(o.Wrap(answer(status)), httptest.NewRequest(http.MethodPut, "/v2/keys/a", nil))
	}
	for i := range 50 { // unknown methods and paths share one series
		serve(o.Wrap(answer(404)), httptest.NewRequest(fmt.Sprint("M", i), fmt.Sprint("/v2/keys", i), nil))
	}
	serve(o.Wrap(answer(503)), httptest.NewRequest(http.MethodPost, "/v3/kv/put", nil)) // as a gateway forwards it
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	serve(o.Wrap(answer(500)), httptest.NewRequestWithContext(gone, http.MethodDelete, "/v2/members/1", nil))
	func() {
		defer func() { _ = recover() }()
		abort := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
		serve(o.Wrap(abort), httptest.NewRequest(http.MethodGet, "/v2/backup", nil))
		t.Error("the panic did not reach net/http")
	}()

	metrics := serve(http.HandlerFunc(o.ServeMetrics), httptest.NewRequest(http.MethodGet, "/metrics", nil)).Body.String()
	for _, want := range []string{
		`witan_http_requests_total{code="201",method="PUT",route="/v2/keys"} 1`,
		`witan_http_requests_total{code="404",method="other",route="other"} 50`,
		`witan_http_requests_total{code="499",method="DELETE",route="/v2/members"} 1`,
		`witan_http_requests_total{code="500",method="GET",route="/v2/backup"} 1`,
		`witan_http_request_duration_seconds_count{code="200",method="PUT",route="/v2/keys"} 1`,
		`grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} 1`,
		`etcd_http_received_total{method="PUT"} 3`,
		`etcd_http_failed_total{code="412",method="PUT"} 1`,
		`etcd_http_successful_duration_second_bucket{method="PUT",le="10"} 2`,
	} {
		if !strings.Contains(metrics, want+"\n") {
			t.Errorf("/metrics lacks %s", want)
		}
	}
}

func TestEtcdsLeaderIsThatOfV3(t *testing.T) {
	o := New(Config{})
	leads := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "witan_group_is_leader"}, []string{"group"})
	o.Register(leads)
	for value, group := range []string{"0", "flat"} {
		leads.WithLabelValues(group).Set(float64(value))
		metrics := serve(http.HandlerFunc(o.ServeMetrics), httptest.NewRequest(http.MethodGet, "/metrics", nil)).Body.String()
		if !strings.Contains(metrics, fmt.Sprintln("\netcd_server_is_leader", value)) {
			t.Errorf("etcd_server_is_leader does not follow group %s", group)
		}
	}
}

func TestRequestID(t *testing.T) {
	for sent, taken := range map[string]bool{"abc-1": true, "": false, "a b": false, "é": false, strings.Repeat("x", 129): false} {
		var log strings.Builder
		o := New(Config{Logger: zerolog.New(&log).Level(zerolog.ErrorLevel), AccessLog: true})
		r := httptest.NewRequest(http.MethodGet, "/"+strings.Repeat("p", 1<<16), nil)
		r.Header.Set(httpserver.HeaderRequestID, sent)
		id := serve(o.Wrap(answer(200)), r).Header().Get(httpserver.HeaderRequestID)
		if id == "" || (id == sent) != taken || !strings.Contains(log.String(), `"requestId":"`+id+`"`) || log.Len() > 2*maxLogged {
			t.Errorf("sent %q, got %q, logged %.2000s", sent, id, log.String())
		}
	}
}

func TestLogLevel(t *testing.T) {
	var out strings.Builder
	o := New(Config{Logger: zerolog.New(&out).Level(zerolog.InfoLevel)})
	child := o.Logger().With().Str("component", "child").Logger()
	sampled := child.Sample(&zerolog.BasicSampler{N: 1})
	handler := new(httpserver.Receiver).Receive(http.HandlerFunc(o.ServeLogLevel))
	for _, step := range []struct {
		body, answer string
		lines        int // of those at debug, info and error level
	}{
		{`{`, `400 {"message":"Invalid json body"}`, 2},
		{`{"Level":"DEBUG"}`, "204 ", 3},
		{`{"Level":"loud"}`, `400 {"message":"Invalid log level loud"}`, 3},
		{`{"level":"w"}`, "204 ", 1},
		{`{"Level":"critical"}`, "204 ", 0},
	} {
		w := serve(handler, httptest.NewRequest(http.MethodPut, "/config/local/log", strings.NewReader(step.body)))
		if got := fmt.Sprint(w.Code, " ", w.Body); got != step.answer {
			t.Errorf("%s: %s, want %s", step.body, got, step.answer)
		}
		for _, log := range []zerolog.Logger{child, sampled} {
			out.Reset()
			log.Debug().Send()
			log.Info().Send()
			log.Error().Send()
			if strings.Count(out.String(), "\n") != step.lines {
				t.Errorf("after %s: logged %q, want %d lines", step.body, out.String(), step.lines)
			}
		}
	}
}

// discard is a ResponseWriter that costs nothing.
type discard struct{ http.ResponseWriter }

func (discard) WriteHeader(int)             {}
func (discard) Write(p []byte) (int, error) { return len(p), nil }

// wrappedRequest returns a function that passes one request through Wrap with
// the default settings, to a handler that does nothing.
func wrappedRequest() func() {
	h := New(Config{Logger: zerolog.New(new(strings.Builder)).Level(zerolog.InfoLevel)}).Wrap(answer(200))
	r := httptest.NewRequest(http.MethodGet, "/v2/keys/a", nil)
	r.Header.Set("User-Agent", "test")
	w := &discard{}
	return func() { h.ServeHTTP(w, r) }
}

func TestWrapDoesNotAllocate(t *testing.T) {
	if n := testing.AllocsPerRun(1000, wrappedRequest()); n != 0 {
		t.Errorf("%v allocations for a request", n)
	}
}

// BenchmarkWrap measures all that observing adds to a request.
func BenchmarkWrap(b *testing.B) {
	run := wrappedRequest()
	b.ReportAllocs()
	for b.Loop() {
		run()
	}
}
