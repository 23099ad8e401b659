package services

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/witan-kv/witan/internal/service"
)

func TestEncodingFollowsTheTypes(t *testing.T) {
	const text = "<é\"\\\n\x01\u2028&"
	full := service.Instance{
		ID: text, Address: text, Host: "h", Port: 80, Weight: 3, Tags: []string{"b", text},
		Meta: map[string]string{"b": text, "c": "", "a": "1"}, TTL: 9, API: service.V3,
	}
	bare, _ := service.Parse("bare", "")
	web := service.Service{Name: text, Instances: []service.Instance{full, bare}, Down: []service.Down{{Instance: full}}, Retired: true}
	empty := service.Service{Name: "empty", Instances: []service.Instance{}}
	for _, example := range []any{full, web} {
		for field, value := range reflect.ValueOf(example).Fields() {
			if value.IsZero() {
				t.Errorf("the example lacks the field %s, which the encoder may lack too", field.Name)
			}
		}
	}
	type all struct {
		Services []service.Service `json:"services"`
	}
	for _, c := range []struct {
		name     string
		services []service.Service
		want     any
	}{
		{"", []service.Service{web, empty}, all{[]service.Service{web, empty}}},
		{"", []service.Service{}, all{[]service.Service{}}},
		{text, []service.Service{web}, web},
		{"empty", nil, empty},
	} {
		want, _ := json.Marshal(c.want)
		got, err := listSpec{query: Query{Name: c.name}}.encodeServices(c.services)
		if err != nil || "{"+string(got)+"}" != string(want) {
			t.Errorf("%v\ngot  {%s}\nwant %s", err, got, want)
		}
	}
}
