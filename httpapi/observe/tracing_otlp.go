package observe

import (
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
)

// object is a message in OTLP's JSON encoding: ids are hexadecimal, 64-bit
// integers are strings, and enumerations are numbers.
type object = map[string]any

// otlpStatusError is STATUS_CODE_ERROR, which is not the number of codes.Error.
const otlpStatusError = 2

// newExportRequest encodes one or more spans of our tracer. We record no events
// and no links, so none are encoded.
func newExportRequest(spans []sdk.ReadOnlySpan) object {
	encoded := make([]object, len(spans))
	for i, s := range spans {
		encoded[i] = encodeSpan(s)
	}
	return object{"resourceSpans": []object{{
		"resource":   object{"attributes": encodeAttributes(spans[0].Resource().Attributes())},
		"scopeSpans": []object{{"scope": object{"name": scopeName}, "spans": encoded}},
	}}}
}

func encodeSpan(s sdk.ReadOnlySpan) object {
	span := object{
		"traceId":           s.SpanContext().TraceID().String(),
		"spanId":            s.SpanContext().SpanID().String(),
		"traceState":        s.SpanContext().TraceState().String(),
		"name":              s.Name(),
		"kind":              int(s.SpanKind()),
		"startTimeUnixNano": strconv.FormatInt(s.StartTime().UnixNano(), 10),
		"endTimeUnixNano":   strconv.FormatInt(s.EndTime().UnixNano(), 10),
		"attributes":        encodeAttributes(s.Attributes()),
	}
	if s.Parent().IsValid() {
		span["parentSpanId"] = s.Parent().SpanID().String()
	}
	if status := s.Status(); status.Code == codes.Error {
		span["status"] = object{"code": otlpStatusError, "message": status.Description}
	}
	return span
}

// encodeAttributes encodes the types that we record: strings, integers and booleans.
func encodeAttributes(attributes []attribute.KeyValue) []object {
	encoded := make([]object, len(attributes))
	for i, a := range attributes {
		var value object
		switch a.Value.Type() {
		case attribute.BOOL:
			value = object{"boolValue": a.Value.AsBool()}
		case attribute.INT64:
			value = object{"intValue": strconv.FormatInt(a.Value.AsInt64(), 10)}
		default:
			value = object{"stringValue": a.Value.AsString()}
		}
		encoded[i] = object{"key": a.Key, "value": value}
	}
	return encoded
}
