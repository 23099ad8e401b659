package main

import (
	"fmt"
	"path"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

const schemaPrefix = "#/components/schemas/"

// adaptSchemas changes the full document's schemas in place.
func adaptSchemas(schemas openapi3.Schemas) {
	// In Go, the constructor of a type Job is NewJob.
	schemas["NewJobs"].Value.Properties["jobs"].Value.Items.Ref = schemaPrefix + "JobInput"

	// An enum gets constants in every language only if it has a name.
	schemas["BatchOp"].Value.Properties["op"].Ref = schemaPrefix + "BatchAction"

	// A leader is a Contender that may be null. It needs a schema of its own, because openapi-python-client
	// ignores nullable beside a reference.
	leader := schemas["Election"].Value.Properties["leader"]
	leader.Ref = schemaPrefix + "Leader"
	leader.Value.Extensions = nil // x-go-type, which is for witan's own Go client
	schemas["ElectionConflict"].Value.Properties["leader"] = leader

	for name, fields := range omittedFields {
		for _, field := range fields {
			delete(schemas[name].Value.Properties, field)
		}
	}
}

// usedSchemas returns the named schemas that the operations refer to. It also lets their responses grow, so that
// a client keeps working when a later release adds a field or a value.
func usedSchemas(paths *openapi3.Paths) openapi3.Schemas {
	inRequests, inResponses := schemaSet{}, schemaSet{}
	for _, item := range paths.Map() {
		for _, op := range item.Operations() {
			if op.RequestBody != nil {
				inRequests.add(op.RequestBody.Value.Content[jsonType].Schema)
			}
			for _, response := range op.Responses.Map() {
				for _, media := range response.Value.Content {
					inResponses.add(media.Schema)
				}
			}
		}
	}

	for ref := range inResponses {
		// The clients for Java and Go reject an unknown field unless the schema allows it explicitly.
		if len(ref.Value.Properties) > 0 {
			ref.Value.WithAnyAdditionalProperties()
		}
		if !inRequests[ref] {
			describeEnum(ref.Value)
		}
	}

	named := openapi3.Schemas{}
	for _, set := range []schemaSet{inRequests, inResponses} {
		for ref := range set {
			if ref.Ref != "" {
				named[path.Base(ref.Ref)] = ref.Value.NewRef()
			}
		}
	}
	return named
}

// schemaSet holds the places where a schema is defined or referred to.
type schemaSet map[*openapi3.SchemaRef]bool

// add adds ref and everything that it contains.
func (set schemaSet) add(ref *openapi3.SchemaRef) {
	if ref == nil || set[ref] {
		return
	}
	set[ref] = true
	set.add(ref.Value.Items)
	set.add(ref.Value.AdditionalProperties.Schema)
	for _, property := range ref.Value.Properties {
		set.add(property)
	}
}

// describeEnum moves the values of an enum to its description, because most clients reject any other value.
func describeEnum(schema *openapi3.Schema) {
	if len(schema.Enum) == 0 {
		return
	}
	var values []string
	for _, value := range schema.Enum {
		values = append(values, fmt.Sprintf("`%v`", value))
	}
	schema.Description = strings.TrimSpace(schema.Description + " Known values: " + strings.Join(values, ", ") + ".")
	schema.Enum = nil
}
