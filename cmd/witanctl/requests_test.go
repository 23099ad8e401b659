package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// startRecordedMember returns the URL of a proxy for a new member, and the method and path of each request to it.
func startRecordedMember(t *testing.T) (string, <-chan string) {
	t.Helper()
	member, err := url.Parse(binaries.Start(t).URL)
	if err != nil {
		t.Fatal(err)
	}
	var h2c, both http.Protocols
	h2c.SetUnencryptedHTTP2(true)
	both.SetUnencryptedHTTP2(true)
	both.SetHTTP1(true)
	requests := make(chan string, 1000)
	counter := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.UserAgent() != client.ProbeUserAgent { // probes depend on timing
			requests <- r.Method + " " + r.URL.Path
		}
		proxy := httputil.NewSingleHostReverseProxy(member)
		if r.ProtoMajor == 2 {
			proxy.Transport = &http.Transport{Protocols: &h2c}
		}
		proxy.ServeHTTP(w, r)
	}))
	counter.Config.Protocols = &both
	counter.Start()
	t.Cleanup(counter.Close)
	return counter.URL, requests
}

// A command that succeeds in a script makes only the requests that its work needs. Without --no-sync,
// a command of v2 also asks for the members.
func TestRequestsOfSuccessfulCommands(t *testing.T) {
	t.Parallel()
	endpoint, requests := startRecordedMember(t)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "k.tmpl"), []byte(`{{getv "/k"}}`), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		line string
		most int
	}{
		{"put /d/k 3", 1}, {"set /d/k 2", 1}, {"get /d/k", 1}, {"v3 get /d/k", 1}, {"update /d/k 4", 1}, {"mk /d/new 1", 1},
		{"mkdir /e", 1}, {"updatedir /e --ttl 9000", 1}, {"rmdir /e", 1}, {"setdir /e", 1},
		{"ls /d", 1}, {"tree /d", 1}, {"dump /d", 1}, {"find k /d", 1}, {"cp /d/k /d/c", 3}, {"mv /d/c /d/m", 3},
		{"env /d", 1}, {"v3 env /d", 2}, {"template k.tmpl --prefix /d", 1}, {"watch /d/new --after-index 1", 1},
		{"queue push q job", 1}, {"member list", 2}, {"rm /d/k", 1}, {"del /d/k", 1},
		{"history /d/k", 2}, // the second asks how far back it is complete
	} {
		cmd := exec.CommandContext(t.Context(), binaries.Binary(t, "witanctl"), strings.Fields(tt.line)...)
		cmd.Dir, cmd.Env = dir, append(testEnv(endpoint), "WITANCTL_NO_SYNC=true", "PATH="+os.Getenv("PATH"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", tt.line, err, out)
		}
		var got []string
		for len(requests) > 0 {
			got = append(got, <-requests)
		}
		if len(got) == 0 || len(got) > tt.most {
			t.Errorf("%s makes %d requests, want at most %d: %q", tt.line, len(got), tt.most, got)
		}
	}
}

func TestRegisterReadsAServiceForAllItsInstances(t *testing.T) {
	t.Parallel()
	endpoint, requests := startRecordedMember(t)
	const instances = 10
	var file strings.Builder
	file.WriteString("services:\n")
	for i := range instances {
		fmt.Fprintf(&file, "- {name: web, address: '10.0.0.5:%d'}\n", 8000+i)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "services.yaml"), []byte(file.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binaries.Binary(t, "witanctl"), "register", "--config", "services.yaml")
	cmd.Dir = dir
	cmd.Env = append(testEnv(endpoint), "WITANCTL_NO_SYNC=true", "XDG_STATE_HOME="+dir)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	registered, lists := map[string]bool{}, 0
	for len(registered) < instances {
		select {
		case err := <-exited:
			t.Fatalf("register has exited: %v", err)
		case request := <-requests:
			if strings.HasPrefix(request, "PUT /v2/services/web/") {
				registered[request] = true
			}
			if request == "GET /v2/services/web" {
				lists++
			}
		}
	}
	_ = cmd.Process.Kill()
	if err := <-exited; err == nil {
		t.Error("register has ended by itself")
	}
	if lists >= instances { // a slow response may be asked for twice
		t.Errorf("%d instances have listed their service %d times", instances, lists)
	}
}
