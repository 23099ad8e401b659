//go:build e2e

package generatortest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// site is a new cluster of one member, and what a client needs to reach it.
type site struct {
	url      string
	caFile   string // empty without TLS
	password string // of root
}

// servedDocument returns a document as users download it. Unlike its source, the full one then has no YAML aliases.
func servedDocument(t *testing.T, name string) string {
	return plainSite(t).curl(t, "/"+name)
}

func plainSite(t *testing.T) site {
	return site{url: binaries.Start(t).URL}
}

// secureSite has TLS and passwords, as witan init sets them up.
func secureSite(t *testing.T) site {
	home := newProject(t)
	s := site{
		url:    "https://" + binaries.FreeAddr(t),
		caFile: filepath.Join(home.dir, "ca.crt"),
	}
	witan := binaries.Binary(t, "witan")
	flags := fmt.Sprintf(" --name a --data-dir a --cluster-key cluster.key --bcrypt-cost 4"+
		" --listen-client-urls %[1]s --advertise-client-urls %[1]s --listen-peer-urls %[2]s --initial-advertise-peer-urls %[2]s",
		s.url, "https://"+binaries.FreeAddr(t))
	home.run(witan + " init" + flags)
	s.password = home.run(`sh -c '. ./root.env; printf %s "$WITANCTL_PASSWORD"'`)
	member := exec.Command(witan, strings.Fields(flags)...)
	member.Dir = home.dir
	launch.ForTest(t, member)
	s.curl(t, "/readyz", "--retry 60 --retry-delay 1 --retry-all-errors")

	// Otherwise, a client that never sends its password would pass.
	anonymous := s
	anonymous.password = ""
	if status := anonymous.curl(t, "/v2/keys/app", "--no-fail -o /dev/null -w '%{http_code}'"); status != "401" {
		t.Fatalf("a request without a password has the status %s", status)
	}
	return s
}

// laterSite stands for a later release, whose responses have a field that the client's document does not describe.
func laterSite(t *testing.T) site {
	s := plainSite(t)
	member, err := url.Parse(s.url)
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(member)
	proxy.ModifyResponse = addField
	server := httptest.NewServer(withoutField(proxy))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

const laterField = "addedLater"

func addField(response *http.Response) error {
	if response.StatusCode == http.StatusNoContent {
		return nil
	}
	body, err := editObjects(response.Body, func(object map[string]any) { object[laterField] = true })
	if err != nil {
		return err
	}
	response.Header.Set("Content-Length", strconv.Itoa(len(body)))
	original := response.Body
	response.Body = io.NopCloser(bytes.NewReader(body))
	return original.Close()
}

// withoutField accepts the added field in a batch, where a client sends back the check of its lock.
func withoutField(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v2/batch" {
			body, err := editObjects(r.Body, func(object map[string]any) { delete(object, laterField) })
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			r.ContentLength = int64(len(body))
		}
		next.ServeHTTP(w, r)
	}
}

// editObjects applies edit to every object of a JSON document, except the maps whose names the user chooses.
func editObjects(r io.Reader, edit func(map[string]any)) ([]byte, error) {
	var visit func(any)
	visit = func(value any) {
		switch value := value.(type) {
		case []any:
			for _, item := range value {
				visit(item)
			}
		case map[string]any:
			for name, field := range value {
				if name != "values" && name != "meta" {
					visit(field)
				}
			}
			edit(value)
		}
	}
	var document any
	if err := json.NewDecoder(r).Decode(&document); err != nil {
		return nil, err
	}
	visit(document)
	return json.Marshal(document)
}

// env configures a story. The names are those of root.env.
func (s site) env() []string {
	env := []string{"WITANCTL_ENDPOINTS=" + s.url, "NO_PROXY=127.0.0.1"}
	if s.caFile == "" {
		return env
	}
	return append(env, "WITANCTL_USERNAME=root", "WITANCTL_PASSWORD="+s.password,
		"WITANCTL_CA_FILE="+s.caFile, "NODE_EXTRA_CA_CERTS="+s.caFile, "SSL_CERT_FILE="+s.caFile)
}

// curl sends a request that no generated code takes part in, and returns the body.
func (s site) curl(t *testing.T, path string, options ...string) string {
	t.Helper()
	binaries.Program(t, "curl")
	if s.caFile != "" {
		options = append(options, "--cacert '"+s.caFile+"'")
	}
	if s.password != "" {
		options = append(options, "--user 'root:"+s.password+"'")
	}
	return newProject(t).run("curl -fsS --noproxy '*' " + strings.Join(options, " ") + " '" + s.url + path + "'")
}
