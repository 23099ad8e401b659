//go:build e2e

package generatortest

import (
	"bytes"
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

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/openapi/client/witantest"
)

// site is a new cluster of one member, and what a client needs to reach it.
type site struct {
	url      string
	peerURL  string // unused, for the member that the story adds
	caFile   string // empty without TLS
	password string // of root
}

// servedDocument returns the document that users download. Unlike its source, it has no YAML aliases.
func servedDocument(t *testing.T) string {
	return plainSite(t).curl(t, "/openapi.yaml")
}

func plainSite(t *testing.T) site {
	return site{url: witantest.Start(t).URL, peerURL: "http://" + witantest.FreeAddr(t)}
}

// secureSite has TLS and passwords, as witan init sets them up.
func secureSite(t *testing.T) site {
	home := newProject(t)
	s := site{
		url:     "https://" + witantest.FreeAddr(t),
		peerURL: "https://" + witantest.FreeAddr(t),
		caFile:  filepath.Join(home.dir, "ca.crt"),
	}
	witan := witantest.Binary(t, "witan")
	flags := fmt.Sprintf(" --name a --data-dir a --cluster-key cluster.key --bcrypt-cost 4"+
		" --listen-client-urls %[1]s --advertise-client-urls %[1]s --listen-peer-urls %[2]s --initial-advertise-peer-urls %[2]s",
		s.url, "https://"+witantest.FreeAddr(t))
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
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func addField(response *http.Response) error {
	if !strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") {
		return nil // a stored value can look like JSON too
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if fields, isObject := bytes.CutPrefix(body, []byte(`{"`)); isObject {
		body = append([]byte(`{"addedLater":true,"`), fields...)
		response.Header.Set("Content-Length", strconv.Itoa(len(body)))
	}
	original := response.Body
	response.Body = io.NopCloser(bytes.NewReader(body))
	return original.Close()
}

// env configures a story. The names are those of root.env, which the page's example reads too.
func (s site) env() []string {
	env := []string{"WITANCTL_ENDPOINTS=" + s.url, "PEER_URL=" + s.peerURL, "NO_PROXY=127.0.0.1"}
	if s.caFile == "" {
		return env
	}
	return append(env, "WITANCTL_USERNAME=root", "WITANCTL_PASSWORD="+s.password,
		"WITANCTL_CA_FILE="+s.caFile, "NODE_EXTRA_CA_CERTS="+s.caFile)
}

// curl sends a request that no generated code takes part in, and returns the body.
func (s site) curl(t *testing.T, path string, options ...string) string {
	t.Helper()
	witantest.Program(t, "curl")
	if s.caFile != "" {
		options = append(options, "--cacert '"+s.caFile+"'")
	}
	if s.password != "" {
		options = append(options, "--user 'root:"+s.password+"'")
	}
	return newProject(t).run("curl -fsS --noproxy '*' " + strings.Join(options, " ") + " '" + s.url + path + "'")
}
