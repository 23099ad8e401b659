package observe

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
)

// This file sends OpenTelemetry spans to a collector by OTLP over HTTP.
//
// Sampling and batching are the OpenTelemetry SDK's. The exporter is our own and
// writes OTLP's JSON encoding, which needs none of OTLP's generated messages.

const (
	scopeName     = "github.com/witan-kv/witan"
	exportTimeout = 10 * time.Second
	flushTimeout  = 2 * time.Second
	maxResponse   = 64 << 10 // bytes read of a collector's response
)

// TracingConfig says where spans go and which requests get one.
type TracingConfig struct {
	// Endpoint is the collector's URL. Without a path, /v1/traces is used.
	Endpoint string

	// SampleRatio is the share of new traces that are recorded, 0 to 1. A request
	// that continues a trace follows its client's decision.
	SampleRatio float64

	// Instance and Version describe the process.
	Instance, Version string

	Logger zerolog.Logger
}

// StartTracing returns a tracer whose spans are sent in batches in the background. When
// the collector is slow or down, spans are dropped: requests never wait for it.
// stop sends what is left, for two seconds at most.
func StartTracing(c TracingConfig) (tracer trace.Tracer, stop func(), err error) {
	endpoint, err := url.Parse(c.Endpoint)
	if err != nil {
		return nil, nil, fmt.Errorf("tracing: %w", err)
	}
	if endpoint.Path == "" || endpoint.Path == "/" {
		endpoint.Path = "/v1/traces"
	}
	// The SDK's own handler writes plain text into the log.
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		if !errors.Is(err, resource.ErrPartialResource) { // newResource reports these
			warnOfVariable(c.Logger, err)
		}
	}))
	e := &exporter{endpoint: endpoint, log: c.Logger, client: &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment}}}
	provider := sdk.NewTracerProvider(
		sdk.WithBatcher(e, append(batchOptions(c.Logger), sdk.WithExportTimeout(exportTimeout))...),
		sdk.WithSampler(sdk.ParentBased(sdk.TraceIDRatioBased(c.SampleRatio))),
		sdk.WithResource(newResource(c)),
	)
	return provider.Tracer(scopeName), func() {
		ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
		defer cancel()
		_ = provider.Shutdown(ctx) // lost spans do not make a stop a failure
	}, nil
}

// exporter posts spans to a collector. The SDK makes one call at a time.
type exporter struct {
	endpoint *url.URL
	client   *http.Client
	log      zerolog.Logger
	failing  bool
}

// ExportSpans implements sdk.SpanExporter. It logs the first of a run of errors
// and returns none, because the SDK would print each outside our log.
func (e *exporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	if len(spans) == 0 {
		return nil
	}
	err := e.post(ctx, newExportRequest(spans))
	if err != nil && !e.failing {
		e.log.Warn().Err(err).Str("endpoint", e.endpoint.Redacted()).Msg("traces cannot be sent and are dropped")
	}
	e.failing = err != nil
	return nil
}

func (e *exporter) post(ctx context.Context, message object) error {
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.endpoint.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := e.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, maxResponse) // so that the connection can be used again
	if resp.StatusCode >= http.StatusMultipleChoices {
		return errors.New("the collector answered " + resp.Status)
	}
	return nil
}

// Shutdown implements sdk.SpanExporter.
func (e *exporter) Shutdown(context.Context) error {
	e.client.CloseIdleConnections()
	return nil
}
