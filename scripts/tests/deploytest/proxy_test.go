//go:build e2e && linux

package deploytest

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

// proxyAddress is the test's own address, and that of the proxy in docs/proxy.md.
const proxyAddress = "10.0.0.9"

// runProxies runs the configurations of docs/proxy.md. It leaves the cluster without a quorum.
func (s *site) runProxies(t *testing.T) {
	s.follow(t, "proxy.md", "The proxy's certificate")
	home, proxyURL := s.all[0].root+"/root", s.login+proxyAddress+":8443/witan"
	shown := func(heading string) string {
		return strings.ReplaceAll(codeBlocks(t, "proxy.md", heading)[0], "/etc/witan", home)
	}
	step(t, "nginx", func(t *testing.T) {
		config := "daemon off; master_process off; pid /run/nginx.pid; events {} http { access_log off;\n"
		for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
			config += kind + "_temp_path /run/nginx-" + kind + ";\n"
		}
		startProxy(t, config+shown("nginx")+"}", "nginx", "-e", "stderr", "-c")
		useProxy(t, s.all[0], proxyURL)
	})
	step(t, "HAProxy", func(t *testing.T) {
		s.follow(t, "proxy.md", "HAProxy")
		startProxy(t, shown("HAProxy"), "haproxy", "-db", "-f")
		useProxy(t, s.all[0], proxyURL)
		wantText(t, s.all[0].shell(t, "ETCDCTL_ENDPOINTS=https://"+proxyAddress+":8379 etcdctl put call 'by gRPC'"), "OK")
		wantText(t, fetch(t, http.MethodGet, s.login+proxyAddress+":8379/v3/keys/call", ""), "by gRPC")

		s.all[0].shell(t, "systemctl stop witan")
		for range 6 {
			fetch(t, http.MethodGet, proxyURL+"/version", "")
			fetch(t, http.MethodGet, s.login+proxyAddress+":8379/version", "")
		}
		// A member without a quorum answers this request, so only the health check can reject it.
		s.all[1].shell(t, "systemctl kill witan")
		eventually(t, func() error {
			if err := request(http.MethodGet, proxyURL+"/version", nil); err == nil || !strings.Contains(err.Error(), "No server is available") {
				return fmt.Errorf("a member that is not ready is in the pool: %w", err)
			}
			return nil
		})
	})
}

// startProxy runs a command whose last argument is the name of a file with config, until t ends.
func startProxy(t *testing.T, config string, command ...string) {
	must(t, os.WriteFile("/run/proxy.conf", []byte(config), 0o600))
	launch.ForTest(t, exec.Command(command[0], append(command[1:], "/run/proxy.conf")...))
}

// open returns as soon as the header of a response with status 2xx has arrived.
func open(t *testing.T, method, url, form string) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(form))
	must(t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := (&http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: trusted.Load()}}).Do(req)
	must(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	if resp.StatusCode/100 != 2 {
		t.Fatalf("%s %s: %s: %s", method, url, resp.Status, body(t, resp))
	}
	return resp
}

func body(t *testing.T, resp *http.Response) string {
	t.Helper()
	text, err := io.ReadAll(resp.Body)
	must(t, err)
	return string(text)
}

func fetch(t *testing.T, method, url, form string) string {
	t.Helper()
	return body(t, open(t, method, url, form))
}

func useProxy(t *testing.T, client machine, proxyURL string) {
	await(t, proxyURL+"/readyz", nil)
	keys := proxyURL + "/v2/keys/" + t.Name()
	wantText(t, fetch(t, http.MethodPut, keys+"/"+url.PathEscape("a b?%#é"), "value=v"), `/a b?%#é"`)
	fetch(t, http.MethodPut, proxyURL+"/v2/keys/large?noValueOnSuccess=true", "value="+strings.Repeat("%26", 1<<20))

	// The stream stays open, so an event arrives only if nothing buffers it.
	poll, stream := open(t, http.MethodGet, keys+"/k?wait=true", ""), open(t, http.MethodGet, keys+"/k?wait=true&stream=true", "")
	events := bufio.NewReader(stream.Body)
	for _, value := range []string{"first", "second"} {
		fetch(t, http.MethodPut, keys+"/k", "value="+value)
		event, err := events.ReadString('\n')
		must(t, err)
		wantText(t, event, value)
	}
	wantText(t, body(t, poll), "first")

	for _, key := range []string{"/a", "b//c", "d/../e"} {
		wantText(t, fetch(t, http.MethodPut, proxyURL+"/v3/keys/"+url.PathEscape(key), "v"), `"key":"`+key+`"`)
	}

	page := open(t, http.MethodGet, keys+"?limit=1&quorum=true", "")
	link, _, _ := strings.Cut(strings.TrimPrefix(page.Header.Get("Link"), "<"), ">")
	next, err := page.Request.URL.Parse(link)
	must(t, err)
	wantText(t, next.String(), proxyURL)
	wantText(t, fetch(t, http.MethodGet, next.String(), ""), `/k"`)
	wantText(t, open(t, http.MethodGet, proxyURL+"/docs", "").Request.URL.String(), proxyURL+"/docs/")
	wantText(t, client.shell(t, "witanctl --no-sync --endpoints https://"+proxyAddress+":8443/witan backup proxied.wbk"), "Saved")
}
