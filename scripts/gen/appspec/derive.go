package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

const (
	jsonType = "application/json"
	// With a single tag, a generator makes one class that has all the calls.
	tag = "witan"
)

// derive returns the document, in JSON, that has the selected operations of the full document in source.
func derive(source string, selected []selection) ([]byte, error) {
	full, err := openapi3.NewLoader().LoadFromData([]byte(source))
	if err != nil {
		return nil, err
	}
	doc := &openapi3.T{
		OpenAPI:  full.OpenAPI,
		Info:     &openapi3.Info{Title: "witan for applications", Description: introduction, Version: full.Info.Version, License: full.Info.License},
		Servers:  full.Servers,
		Security: openapi3.SecurityRequirements{{}, {"basic": {}}},
		Tags:     openapi3.Tags{{Name: tag}},
		Paths:    openapi3.NewPaths(),
		Components: &openapi3.Components{SecuritySchemes: openapi3.SecuritySchemes{
			"basic": {Value: &openapi3.SecurityScheme{Type: "http", Scheme: "basic"}},
		}},
	}
	for _, s := range selected {
		if err := s.copy(full, doc); err != nil {
			return nil, fmt.Errorf("%s: %w", s.id, err)
		}
	}
	adaptSchemas(full.Components.Schemas)
	doc.Components.Schemas = usedSchemas(doc.Paths)
	text, err := json.MarshalIndent(doc, "", "  ")
	return append(text, '\n'), err
}

// copy adds the operation to doc.
func (s selection) copy(full, doc *openapi3.T) error {
	for path, item := range full.Paths.Map() {
		for method, op := range item.Operations() {
			if op.OperationID != s.id {
				continue
			}
			reduced, err := s.reduce(op, slices.Concat(item.Parameters, op.Parameters))
			if err == nil {
				doc.AddOperation(path, method, reduced)
			}
			return err
		}
	}
	return errors.New("the full document has no such operation")
}

// reduce returns what is selected of op. parameters includes those of its path.
func (s selection) reduce(op *openapi3.Operation, parameters openapi3.Parameters) (*openapi3.Operation, error) {
	reduced := &openapi3.Operation{
		OperationID: s.id, Tags: []string{tag}, Summary: s.reword("summary", op.Summary), Description: s.description,
		RequestBody: s.body(op), Responses: openapi3.NewResponsesWithCapacity(0),
	}
	if s.description == "" {
		paragraph, _, _ := strings.Cut(op.Description, "\n\n")
		reduced.Description = strings.Join(strings.Fields(paragraph), " ")
	}

	for _, p := range parameters {
		if p.Value.Required {
			reduced.AddParameter(s.parameter(*p.Value))
		}
	}
	for name := range strings.FieldsSeq(s.parameters) {
		i := slices.IndexFunc(parameters, func(p *openapi3.ParameterRef) bool { return p.Value.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("the full document has no parameter %s", name)
		}
		reduced.AddParameter(s.parameter(*parameters[i].Value))
	}

	for status := range strings.FieldsSeq(s.statuses) {
		response := op.Responses.Value(status)
		if response == nil {
			return nil, fmt.Errorf("the full document has no response %s", status)
		}
		reduced.Responses.Set(status, s.response(status, response.Value))
	}
	// Some generators take a default response for a success.
	for _, status := range []string{"4XX", "5XX"} {
		reduced.Responses.Set(status, s.response(status, op.Responses.Default().Value))
	}
	return reduced, nil
}

// parameter drops the default, which some clients would send with every request.
func (s selection) parameter(p openapi3.Parameter) *openapi3.Parameter {
	schema := *p.Schema.Value
	schema.Default = nil
	return &openapi3.Parameter{
		Name: p.Name, In: p.In, Required: p.Required, Description: s.reword(p.Name, p.Description), Schema: schema.NewRef(),
	}
}

// body returns nil if the operation takes no JSON.
func (s selection) body(op *openapi3.Operation) *openapi3.RequestBodyRef {
	body := openapi3.NewRequestBody().WithRequired(true)
	switch {
	case s.objectBody:
		body.WithJSONSchema(openapi3.NewObjectSchema().WithAnyAdditionalProperties())
		body.WithDescription("Any JSON object. Readers receive it as text, in `value`.")
	case op.RequestBody != nil && op.RequestBody.Value.Content[jsonType] != nil:
		body.WithJSONSchemaRef(op.RequestBody.Value.Content[jsonType].Schema)
	default:
		return nil
	}
	return &openapi3.RequestBodyRef{Value: body}
}

// response keeps only the JSON body. Of several shapes, the first is the one that needs no parameter.
func (s selection) response(status string, full *openapi3.Response) *openapi3.ResponseRef {
	response := openapi3.NewResponse().WithDescription(s.reword(status, *full.Description))
	if media := full.Content[jsonType]; media != nil {
		schema := media.Schema
		if shapes := schema.Value.OneOf; len(shapes) > 0 {
			schema = shapes[0]
		}
		response.WithJSONSchemaRef(schema)
	}
	return &openapi3.ResponseRef{Value: response}
}

// reword returns the text for a part of the operation, which is that of the full document unless rewordings has one.
func (s selection) reword(part, full string) string {
	if text, ok := rewordings[s.id+" "+part]; ok {
		return text
	}
	return full
}
