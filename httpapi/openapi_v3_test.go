package httpapi_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/google/go-cmp/cmp"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/witan-kv/witan/httpapi/internal/api/v3rest"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/openapi"
)

func loadDocument(t *testing.T) *openapi3.T {
	t.Helper()
	doc, err := openapi3.NewLoader().LoadFromData([]byte(openapi.YAML()))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// etcdName returns the name that d has in etcd.
func etcdName(d protoreflect.Descriptor) string {
	return strings.TrimPrefix(string(d.FullName()), "witan.")
}

// isUnimplemented reports whether the document leaves a path to /v3/{call}, because it is always rejected.
func isUnimplemented(rt *route.Route) bool {
	return rt.Pattern == "/v3/maintenance/downgrade"
}

// The table has the paths of etcd's rpc.proto, and no others for its services.
func TestTableHasEtcdsJSONPaths(t *testing.T) {
	want, got := map[string]string{}, map[string]string{}
	services := apitest.DescriptorOf[protoreflect.ServiceDescriptor](t, "etcdserverpb.KV").ParentFile().Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			m := methods.Get(j)
			if rule := proto.GetExtension(m.Options(), annotations.E_Http).(*annotations.HttpRule); rule != nil {
				for _, binding := range append([]*annotations.HttpRule{rule}, rule.AdditionalBindings...) {
					want[binding.GetPost()] = fmt.Sprintf("/%s/%s", etcdName(m.Parent()), m.Name())
				}
			}
		}
	}
	for _, rt := range route.Table {
		if rt.V3 && strings.HasPrefix(rt.Call, "/etcdserverpb.") {
			got[rt.Pattern] = rt.Call
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-rpc.proto +table:\n%s", diff)
	}
}

// Each JSON path has the request and the response of its method.
func TestDocumentHasEveryCall(t *testing.T) {
	doc := loadDocument(t)
	for _, rt := range route.Table {
		if !rt.V3 || rt.Call == "" || isUnimplemented(rt) {
			continue
		}
		item := doc.Paths.Value(rt.Pattern)
		if item == nil || item.Post.Extensions["x-grpc"] != rt.Call {
			t.Errorf("the document lacks %s as %s", rt.Pattern, rt.Call)
			continue
		}
		m := apitest.DescriptorOf[protoreflect.MethodDescriptor](t, rt.Call)
		response := item.Post.Responses.Status(200).Value.Content["application/json"].Schema
		if m.IsStreamingServer() {
			response = response.Value.Properties["result"]
		}
		got := schemaType(item.Post.RequestBody.Value.Content["application/json"].Schema.Value) + " " + schemaType(response.Value)
		if want := etcdName(m.Input()) + " " + etcdName(m.Output()); got != want || rt.Streams != m.IsStreamingServer() {
			t.Errorf("%s has the messages %s, want %s; its row streams: %v", rt.Pattern, got, want, rt.Streams)
		}
	}
}

// Each schema of a message has the fields of its descriptor, with the types that they have in JSON.
func TestDocumentHasEveryField(t *testing.T) {
	for name, schema := range loadDocument(t).Components.Schemas {
		message, ok := schema.Value.Extensions["x-proto"].(string)
		if !ok {
			continue
		}
		want, got := map[string]string{}, map[string]string{}
		fields := apitest.DescriptorOf[protoreflect.MessageDescriptor](t, message).Fields()
		for i := range fields.Len() {
			field := fields.Get(i)
			if want[string(field.Name())] = fieldType(field); field.IsList() {
				want[string(field.Name())] = "array of " + fieldType(field)
			}
		}
		for field, property := range schema.Value.Properties {
			got[field] = schemaType(property.Value)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-descriptor +document):\n%s", name, diff)
		}
	}
}

func fieldType(field protoreflect.FieldDescriptor) string {
	switch field.Kind() {
	case protoreflect.MessageKind:
		return etcdName(field.Message())
	case protoreflect.EnumKind:
		var names []protoreflect.Name
		for i := range field.Enum().Values().Len() {
			names = append(names, field.Enum().Values().Get(i).Name())
		}
		return fmt.Sprint(names)
	}
	return map[protoreflect.Kind]string{
		protoreflect.BoolKind: "boolean/", protoreflect.StringKind: "string/", protoreflect.BytesKind: "string/byte",
		protoreflect.Int64Kind: "string/int64", protoreflect.Uint64Kind: "string/uint64", protoreflect.Uint32Kind: "integer/int64",
	}[field.Kind()]
}

func schemaType(s *openapi3.Schema) string {
	switch message, ok := s.Extensions["x-proto"].(string); {
	case ok:
		return message
	case s.Items != nil:
		return "array of " + schemaType(s.Items.Value)
	case s.Enum != nil:
		return fmt.Sprint(s.Enum)
	}
	return strings.Join(s.Type.Slice(), " ") + "/" + s.Format
}

func TestDocumentHasEveryV3Parameter(t *testing.T) {
	documented := map[string]bool{}
	for path, item := range loadDocument(t).Paths.Map() {
		for _, op := range item.Operations() {
			for _, p := range slices.Concat(item.Parameters, op.Parameters) {
				if strings.HasPrefix(path, route.V3Keys) && p.Value.In == openapi3.ParameterInQuery {
					documented[p.Value.Name] = true
				}
			}
		}
	}
	if diff := cmp.Diff(v3rest.ParameterNames(), slices.Sorted(maps.Keys(documented))); diff != "" {
		t.Errorf("-server +document:\n%s", diff)
	}
}
