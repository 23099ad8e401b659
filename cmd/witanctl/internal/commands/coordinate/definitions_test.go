package coordinate

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestInvalidDefinitions(t *testing.T) {
	for fields, want := range map[string]string{
		"port: 80":                                   "port",
		"weight: 0.5":                                "not a whole number",
		"weight: 256":                                "weight",
		"ttl: 10ms":                                  "at least one second",
		"check_interval: 5":                          "need check",
		"check: x, check_timeout: 0":                 "check_timeout must be above 0",
		"check: 'tcp://host'":                        "tcp://HOST:PORT",
		"check: 'grpc://host:1'":                     "must begin with",
		"check: 'localhost:8080/health'":             "must begin with",
		"check: '10.0.0.5/health'":                   "must begin with",
		"check: '[::1]:80'":                          "must begin with",
		"check: 'http:/host'":                        "must begin with",
		"check: ' http://host'":                      "must begin with",
		"check: 'tcp://host:99999'":                  "port from 1 to 65535",
		"check: 'tcp://host:0'":                      "port from 1 to 65535",
		"check: 'https://host:99999/'":               "port from 1 to 65535",
		"check: x, check_host: a":                    "check_host needs an http",
		"check: 'http://a', check_host: 'https://b'": "must be a host name",
		"ttl: 5}, {name: a, address: ':99999'":       "port from 1 to 65535",
		"check: x, check_skip_verify: true":          "need a URL in check",
		"check: 'https://a', check_ca_file: none":    "the CA file",
		"ttl: 5}, {name: /services/a, address: b":    "listed twice",
		"ttl: 5}, {name: a/b, address: b":            "not the name of a service",
		"ttl: 5}, {name: a":                          "a name and an address",
	} {
		file := writeFile(t, filepath.Join(t.TempDir(), "s.yaml"), "services: [{name: a, address: b, "+fields+"}]")
		if _, err := loadDefinitions(file, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}

func TestDefinitionsInEachFormat(t *testing.T) {
	for name, source := range map[string]string{
		"s.yaml": "services: [{name: a, address: b, ttl: 90, weight: 2}]",
		"s.json": `{"services": [{"name": "a", "address": "b", "ttl": "1m30s", "weight": 2}]}`,
		"s.toml": "[[services]]\nname = 'a'\naddress = 'b'\nttl = 90\nweight = 2\nmeta = {zone = 'a'}",
	} {
		all, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), name), source), "")
		if err != nil || len(all) != 1 || all[0].ttl != 90*time.Second || *all[0].attributes.Weight != 2 {
			t.Errorf("%s gives %+v, %v", name, all, err)
		}
	}
}

func TestHTTPSChecks(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "ca.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	for field, passes := range map[string]bool{"check_ca_file: ca.pem": true, "check_skip_verify: true": true, "check_skip_verify: false": false} {
		source := "services: [{name: a, address: b, check_timeout: 1m, check: '" + server.URL + "', " + field + "}]"
		all, err := loadDefinitions(writeFile(t, filepath.Join(dir, "s.yaml"), source), "")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := all[0].check.probe(t.Context()); (err == nil) != passes {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestFailedCheckQuotesNoToken(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/health?token=secret", http.StatusFound)
		case "/echo":
			http.Error(w, "no route for "+r.RequestURI, http.StatusNotFound)
		default:
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()
	host := server.Listener.Addr().String()
	for target, want := range map[string]string{
		"http://secret:secret@" + host + "/health?token=secret#secret": server.URL + "/health",
		server.URL + "/moved":             "/health",
		server.URL + "/echo?token=secret": "no route for /echo",
		server.URL + "/%zz?token=secret":  "not valid",
	} {
		check := healthCheck{target: target, timeout: time.Minute}
		output, err := check.probe(t.Context())
		if err == nil {
			t.Fatalf("%s passes", target)
		}
		if logged := err.Error() + output; strings.Contains(logged, "secret") || !strings.Contains(logged, want) {
			t.Errorf("%s: got %q, want %q", target, logged, want)
		}
	}
}

func TestSampleOfThePackages(t *testing.T) {
	sample, err := os.ReadFile("../../../../../deployments/packages/services.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, commented, _ := strings.Cut(string(sample), "\n\n")
	source := regexp.MustCompile(`(?m)^#`).ReplaceAllString(commented, "")
	if all, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), "s.yaml"), source), ""); err != nil || len(all) != 4 {
		t.Errorf("the sample gives %d instances, %v", len(all), err)
	}
}

// TestRowsOfConsulTable loads each translation of a service definition or a check.
func TestRowsOfConsulTable(t *testing.T) {
	page, err := os.ReadFile("../../../../../docs/migrate.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^\\| `\".*? \\| `([a-z_]+: [^`]+)`").FindAllStringSubmatch(string(page), -1)
	if len(rows) < 8 {
		t.Fatalf("only %d rows were found", len(rows))
	}
	for _, row := range rows {
		fields := row[1]
		if !strings.HasPrefix(fields, "name:") {
			fields = "name: a, address: b, " + fields
		}
		if strings.HasPrefix(row[1], "check_") {
			fields += ", check: https://a"
		}
		if _, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), "s.yaml"), "services: [{"+fields+"}]"), ""); err != nil {
			t.Errorf("%s: %v", row[1], err)
		}
	}
}

func TestCommandsThatResembleAddresses(t *testing.T) {
	for _, command := range []string{"bin/check", "./localhost", "nc -z db 5432", "curl localhost:8080/health", "httping db", "A=b:1 check", ":", "tcp-check"} {
		if err := (&healthCheck{target: command}).validateTarget(); err != nil {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestErrorsNameTheFieldAndTheLine(t *testing.T) {
	frames := map[string]string{
		"s.yaml": "services:\n- name: a\n  address: a\n- name: b\n  address: b\n\n  %s\n- {name: c, address: c, tags: [], ttl: 5}",
		"s.json": "{\"services\": [\n\t{\"name\": \"a\", \"address\": \"a\"},\n\t{\"name\": \"b\",\n\"address\": \"b\",\n\n\n\t%s}]}",
		"s.toml": "[[services]]\nname = 'a'\naddress = 'a'\n[[services]]\nname = 'b'\naddress = 'b'\n%s\n[[services]]\nname = 'c'\naddress = 'c'\ntags = []\nttl = 5",
	}
	goType := regexp.MustCompile(`coordinate\.|string|slice|bool|Unmarshal|!!`)
	for _, mistake := range [][2]string{
		{"port", "80"}, {"tags", `"a"`}, {"tags", `["a b"]`}, {"meta", `["a"]`}, {"weight", "256"}, {"weight", "0.5"}, {"weight", "[1]"},
		{"ttl", `"soon"`}, {"check", `["a"]`}, {"check", `"a:1"`}, {"check_failures", "2"}, {"check_skip_verify", `"maybe"`},
	} {
		for name, frame := range frames {
			line := `"` + mistake[0] + `": ` + mistake[1]
			if name == "s.toml" {
				line = mistake[0] + " = " + mistake[1]
			}
			_, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), name), fmt.Sprintf(frame, line)), "")
			_, text, _ := strings.Cut(fmt.Sprint(err), name)
			if !strings.Contains(text, "line 7") || !strings.Contains(text, mistake[0]) || goType.MatchString(text) {
				t.Errorf("%s with %s: %v", name, line, err)
			}
		}
	}
}

func TestDirectoryOfDefinitions(t *testing.T) {
	dir := t.TempDir()
	for name, source := range map[string]string{
		"a.yaml":  "services: [{name: a, address: ':1', check: 'http://:1/health'}]",
		"b.yml":   "services: [{name: a, address: 'https://:2/'}]",
		"c.json":  `{"services": [{"name": "a", "address": "h:3"}]}`,
		"d.toml":  "services = [{name = 'a', address = ':4'}]",
		".e.yaml": "?", "f.yaml.bak": "?",
	} {
		writeFile(t, filepath.Join(dir, name), source)
	}
	all, err := loadDefinitions(dir, "fd00::1")
	var got []string
	for _, d := range all {
		got = append(got, d.address+d.check.target)
	}
	if want := "[[fd00::1]:1http://[fd00::1]:1/health https://[fd00::1]:2/ h:3 [fd00::1]:4]"; fmt.Sprint(got) != want || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
	writeFile(t, filepath.Join(dir, "g.yaml"), "services: [{name: a, address: ':3'}]")
	if _, err := loadDefinitions(dir, "h"); !regexp.MustCompile(`g\.yaml.*listed twice.*c\.json`).MatchString(fmt.Sprint(err)) {
		t.Errorf("a duplicate: %v", err)
	}
}

func TestCheckWithHostName(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "example.com" || r.TLS.ServerName != "example.com" {
			w.WriteHeader(http.StatusMisdirectedRequest)
		} else if r.URL.Path == "/" {
			http.Redirect(w, r, "/health", http.StatusFound)
		}
	}))
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	for host, want := range map[string]string{"example.com": "", "": "HTTP status 421", "other.test": "certificate is for another name"} {
		var got string
		if _, err := (&healthCheck{target: server.URL, host: host, roots: roots, timeout: time.Minute}).probe(t.Context()); err != nil {
			got = reasonOf(err)
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", host, got, want)
		}
	}
}
