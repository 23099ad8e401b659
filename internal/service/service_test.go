package service

import (
	"reflect"
	"strings"
	"testing"
)

func TestParseAddresses(t *testing.T) {
	for _, c := range []struct {
		id, value, address, host string
		port                     int
	}{
		{"a", "10.0.0.5:8080", "10.0.0.5:8080", "10.0.0.5", 8080},
		{"a", "\ufeffweb-1.example:80\r\n", "web-1.example:80", "web-1.example", 80},
		{"a", "[::1]:80", "[::1]:80", "::1", 80},
		{"a", "[::1]", "[::1]", "::1", 0},
		{"a", "2001:db8::1", "2001:db8::1", "2001:db8::1", 0},
		{"a", "db", "db", "db", 0},
		{"a", "https://db/x", "https://db/x", "db", 443},
		{"a", "postgres://u:p@[::1]:5432/x", "postgres://u:p@[::1]:5432/x", "::1", 5432},
		{"a", "/run/db.sock", "/run/db.sock", "", 0},
		{"a", "unix:/run/db.sock", "unix:/run/db.sock", "", 0},
		{"a", "unix://db.sock", "unix://db.sock", "", 0},
		{"a", "db:65536", "db:65536", "", 0},
		{"a", "10.0.0.256:80", "10.0.0.256:80", "", 0},
		{"a", ":80", ":80", "", 0},
		{"a", "db; x:80", "db; x:80", "", 0},
		{"a", "[fe80::1%a;b]:80", "[fe80::1%a;b]:80", "", 0},
		{"10.0.0.5:80", "", "10.0.0.5:80", "10.0.0.5", 80},
		{"%5B::1%5D:80", "{}", "[::1]:80", "::1", 80},
		{"fe80::1%eth0", "", "fe80::1%eth0", "fe80::1%eth0", 0},
		{"a", ` {"address":"db:1","weight":null,"tags":null}`, "db:1", "db", 1},
		{"a", `{"address":"db:1","weight":1.0}`, "db:1", "db", 1},
		{"a", `{"address":"\u0064b:1"}`, "db:1", "db", 1},
		{"%64b:1", "", "db:1", "db", 1},
		{"a", `{"address":[1],"weight":7,"tags":["x"],"meta":{"k":"v"},"address":"db:1","weight":null,"tags":[],"meta":{}}`, "db:1", "db", 1},
		{"a", "{\"address\":\"\xff\"}", "\ufffd", "", 0},
	} {
		want := Instance{ID: c.id, Address: c.address, Host: c.host, Port: c.port, Weight: 1, Tags: []string{}, Meta: map[string]string{}}
		if got, err := Parse(c.id, c.value); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("Parse(%q, %q) = %+v, %v; want %+v", c.id, c.value, got, err, want)
		}
		if !MayHaveHost(c.id, c.value, c.host) {
			t.Errorf("%q with the value %q cannot have its own host", c.id, c.value)
		}
	}
}

func TestParseRejects(t *testing.T) {
	for _, c := range [][2]string{
		{`{"address":"db"`, "not valid JSON"},
		{`{} {}`, "not valid JSON"},
		{`{"host":"db"}`, `unknown field "host"`},
		{`{"host":"db",`, "not valid JSON: unexpected end of JSON input"},
		{`{"weight":1e}`, "not valid JSON"},
		{`{"tags":["a"}}`, "not valid JSON"},
		{`{"weight":"3","port":1,"Address":{"a":[]}}`, `unknown field "Address"`},
		{`{"address":1,"weight":true,"tags":1}`, `"weight" must be a whole number`},
		{`{"address":1}`, `"address" must be a string`},
		{`{"weight":1e10}`, `"weight" must be a whole number`},
		{`{"tags":[1,"a"]}`, `"tags" must be a list`},
		{`{"tags":[null]}`, `the tag ""`},
		{`{"meta":{"a":1,"a":""}}`, `"meta" must be an object of strings`},
		{`{"meta":{"c c":"","a a":"","b b":""}}`, `name "a a"`},
		{`{"weight":"3"}`, `"weight" must be a whole number`},
		{`{"weight":256}`, "256 is not from 0 to 255"},
		{`{"weight":2.5}`, `"weight" must be a whole number`},
		{"// web\r\n{}", "text before its JSON"},
		{`{"weight":-1}`, "-1 is not from 0 to 255"},
		{`{"tags":"a"}`, `"tags" must be a list`},
		{`{"tags":["a,b"]}`, `the tag "a,b"`},
		{`{"tags":[` + strings.Repeat(`"a",`, MaxTags) + `"a"]}`, "33 tags"},
		{`{"meta":{"a":1}}`, `"meta" must be an object of strings`},
		{`{"meta":{"a b":""}}`, `name "a b"`},
		{strings.Repeat("a", MaxValueBytes+1), "longer than"},
	} {
		if _, err := Parse("a", c[0]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("Parse(%.50q): %v, want %q", c[0], err, c[1])
		}
	}
}

func TestValue(t *testing.T) {
	for _, want := range []string{
		"db:1",
		`{"address":"db:1","weight":0}`,
		`{"address":"db:1","weight":1,"tags":["a","v1.2"],"meta":{"zone":"eu"}}`,
	} {
		in, _ := Parse("a", want)
		if got, err := in.Value(); got != want || err != nil {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}
