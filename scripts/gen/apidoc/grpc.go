package main

import (
	"path"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// The operations and schemas that stand for gRPC's methods and messages are many and alike, so each
// gets a row of a table in place of a section.

func isCall(op operation) bool { return op.Extensions["x-grpc"] != nil }

func isMessage(s *openapi3.Schema) bool { return s.Extensions["x-proto"] != nil }

// calls writes the table of those operations that are calls, and returns the others.
func (p *page) calls(operations []operation) (others []operation) {
	var rows [][]string
	for _, op := range operations {
		if !isCall(op) {
			others = append(others, op)
			continue
		}
		response := op.Responses.Status(200).Value.Content["application/json"].Schema
		result := messageType(response)
		if response.Ref == "" {
			result = "stream of " + messageType(response.Value.Properties["result"])
		}
		rows = append(rows, []string{code(op.title), op.Summary, messageType(op.RequestBody.Value.Content["application/json"].Schema), result})
	}
	p.table([]string{"call", "meaning", link("Messages") + ": request", "response"}, rows)
	return others
}

// messages writes the table of the schemas that are messages.
func (p *page) messages(schemas openapi3.Schemas) {
	var rows [][]string
	for _, name := range sortedKeys(schemas) {
		s := schemas[name].Value
		if !isMessage(s) {
			continue
		}
		var fields []string
		for _, field := range sortedKeys(s.Properties) {
			fields = append(fields, code(field)+" "+messageType(s.Properties[field]))
		}
		rows = append(rows, []string{strings.TrimPrefix(name, "V3"), strings.Join(fields, "; ")})
	}
	p.paragraph("## Messages")
	p.table([]string{"message", "fields"}, rows)
}

// messageType names a message, or the type of one of its fields.
func messageType(ref *openapi3.SchemaRef) string {
	switch s := ref.Value; {
	case ref.Ref != "":
		return strings.TrimPrefix(path.Base(ref.Ref), "V3")
	case s.Items != nil:
		return "array of " + messageType(s.Items)
	case s.Format == "byte":
		return "bytes"
	case s.Format != "" && s.Type.Is("string"):
		return s.Format
	}
	return typeOf(ref)
}
