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

	"github.com/witan-kv/witan/internal/launch"
)

const proxyURL = "http://127.0.0.1:8080/witan"

// TestE2EProxies runs the configurations of docs/proxy.md as they stand, in a network namespace that
// has the addresses of the page.
func TestE2EProxies(t *testing.T) {
	need(t, "nginx, haproxy and etcdctl", "sh", "-c", "command -v nginx && command -v haproxy && command -v etcdctl")
	isolated(t, func(t *testing.T, dir string) {
		run(t, "make", "build")
		run(t, "install", "bin/witan", "bin/witanctl", dir)
	}, func(t *testing.T, dir string) {
		var members []*launch.Child
		for i := 1; i <= 3; i++ {
			run(t, "ip", "address", "add", fmt.Sprintf("10.0.0.%d/32", i), "dev", "lo")
			members = append(members, startMember(t, dir, i))
		}
		for i := 1; i <= 3; i++ {
			await(t, fmt.Sprintf("http://10.0.0.%d:2379/readyz", i), nil)
		}
		step(t, "nginx", func(t *testing.T) {
			config := "daemon off; master_process off; pid /run/nginx.pid; events {} http { access_log off;\n"
			for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
				config += kind + "_temp_path /run/nginx-" + kind + ";\n"
			}
			startProxy(t, config+codeBlocks(t, "proxy.md", "nginx")[0]+"}", "nginx", "-e", "stderr", "-c")
			useProxy(t, dir)
		})
		step(t, "HAProxy", func(t *testing.T) {
			startProxy(t, codeBlocks(t, "proxy.md", "HAProxy")[0]+codeBlocks(t, "proxy.md", "gRPC through HAProxy")[0], "haproxy", "-db", "-f")
			useProxy(t, dir)
			wantText(t, run(t, "env", "ETCDCTL_API=3", "etcdctl", "--endpoints=127.0.0.1:8379", "--command-timeout=1m", "put", "call", "by gRPC"), "OK")
			wantText(t, fetch(t, http.MethodGet, "http://127.0.0.1:8379/v3/keys/call", ""), "by gRPC")

			stop(t, members[0])
			for range 6 {
				fetch(t, http.MethodGet, proxyURL+"/version", "")
			}
			// A member without a quorum answers this request, so only the health check can reject it.
			stop(t, members[1])
			eventually(t, func() error {
				if err := request(http.MethodGet, proxyURL+"/version", nil); err == nil || !strings.Contains(err.Error(), "No server is available") {
					return fmt.Errorf("a member that is not ready is in the pool: %w", err)
				}
				return nil
			})
		})
	})
}

func startMember(t *testing.T, dir string, i int, flags ...string) *launch.Child {
	client, peer := fmt.Sprintf("http://10.0.0.%d:2379", i), fmt.Sprintf("http://10.0.0.%d:2380", i)
	cmd := exec.Command(dir+"/witan", "--name", fmt.Sprint("infra", i), "--data-dir", fmt.Sprint("/run/infra", i),
		"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--initial-cluster", "infra1=http://10.0.0.1:2380,infra2=http://10.0.0.2:2380,infra3=http://10.0.0.3:2380")
	cmd.Args = append(cmd.Args, flags...)
	return launch.ForTest(t, cmd)
}

// startProxy runs a command whose last argument is the name of a file with config, until t ends.
func startProxy(t *testing.T, config string, command ...string) {
	must(t, os.WriteFile("/run/proxy.conf", []byte(config), 0o600))
	launch.ForTest(t, exec.Command(command[0], append(command[1:], "/run/proxy.conf")...))
	await(t, proxyURL+"/readyz", nil)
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

func useProxy(t *testing.T, dir string) {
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
	wantText(t, run(t, dir+"/witanctl", "--no-sync", "--endpoints", proxyURL, "--timeout=1m", "--total-timeout=1m", "backup", "/run/backup.wbk"), "Saved")
}
