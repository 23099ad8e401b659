package observe

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	sdk "go.opentelemetry.io/otel/sdk/trace"
)

func TestOddVariables(t *testing.T) {
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	defer collector.Close()
	for _, tt := range []struct{ name, value, attribute, warning string }{
		{"OTEL_RESOURCE_ATTRIBUTES", "a=b,", "a=b", ""},
		{"OTEL_RESOURCE_ATTRIBUTES", ", ,a=b\r", "a=b", ""},
		{"OTEL_RESOURCE_ATTRIBUTES", "lone,a=b", "a=b", "lone"},
		{"OTEL_RESOURCE_ATTRIBUTES", "a=100%", "a=100%", "percent-encoding"},
		{"OTEL_TRACES_SAMPLER", "xray", "service.name=witan", "sampler"},
		{"OTEL_BSP_MAX_QUEUE_SIZE", "-1", "service.name=witan", "QUEUE_SIZE"},
		{"OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "-1", "service.name=witan", "BATCH_SIZE"},
		{"OTEL_BSP_SCHEDULE_DELAY", "0", "service.name=witan", "DELAY"},
	} {
		t.Run(tt.name+"="+tt.value, func(t *testing.T) {
			t.Setenv(tt.name, tt.value)
			var log strings.Builder
			tracer, stop, err := StartTracing(TracingConfig{Endpoint: collector.URL, SampleRatio: 1, Logger: zerolog.New(&log)})
			if err != nil {
				t.Fatal(err)
			}
			defer stop()
			if !strings.Contains(log.String(), tt.warning) || tt.warning == "" && log.Len() > 0 {
				t.Errorf("the log is %q, want %q", &log, tt.warning)
			}
			_, span := tracer.Start(t.Context(), "span")
			if got := span.(sdk.ReadOnlySpan).Resource().String(); !strings.Contains(got, tt.attribute) {
				t.Errorf("the resource is %s, want %s", got, tt.attribute)
			}
		})
	}
}
