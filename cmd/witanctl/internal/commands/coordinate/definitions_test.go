package coordinate

import (
	"encoding/pem"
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
		"port: 80":                                "port",
		"weight: 0.5":                             "not a whole number",
		"weight: 256":                             "weight",
		"ttl: 10ms":                               "at least one second",
		"check_interval: 5":                       "need check",
		"check: x, check_timeout: 0":              "check_timeout must be above 0",
		"check: 'tcp://host'":                     "tcp://HOST:PORT",
		"check: 'grpc://host:1'":                  "must begin with",
		"check: x, check_skip_verify: true":       "need a URL in check",
		"check: 'https://a', check_ca_file: none": "the CA file",
		"ttl: 5}, {name: /services/a, address: b": "listed twice",
		"ttl: 5}, {name: a/b, address: b":         "not the name of a service",
		"ttl: 5}, {name: a":                       "a name and an address",
	} {
		file := writeFile(t, filepath.Join(t.TempDir(), "s.yaml"), "services: [{name: a, address: b, "+fields+"}]")
		if _, err := loadDefinitions(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}

func TestDefinitionsInEachFormat(t *testing.T) {
	for name, source := range map[string]string{
		"s.yaml": "services: [{name: a, address: b, ttl: 90, weight: 2}]",
		"s.json": `{"services": [{"name": "a", "address": "b", "ttl": "1m30s", "weight": 2}]}`,
		"s.toml": "[[services]]\nname = 'a'\naddress = 'b'\nttl = 90\nweight = 2",
	} {
		all, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), name), source))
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
		all, err := loadDefinitions(writeFile(t, filepath.Join(dir, "s.yaml"), source))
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
	if all, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), "s.yaml"), source)); err != nil || len(all) != 4 {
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
		if _, err := loadDefinitions(writeFile(t, filepath.Join(t.TempDir(), "s.yaml"), "services: [{"+fields+"}]")); err != nil {
			t.Errorf("%s: %v", row[1], err)
		}
	}
}
