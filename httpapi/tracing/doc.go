// Package tracing sends OpenTelemetry spans to a collector by OTLP over HTTP.
//
// Sampling and batching are the OpenTelemetry SDK's. The exporter is our own and
// writes OTLP's JSON encoding, which needs none of OTLP's generated messages.
package tracing
