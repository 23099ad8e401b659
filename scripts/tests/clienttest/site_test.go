//go:build e2e && linux

package clienttest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

const repository = "../../.."

type args = drivers.Args

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a cluster. The drivers begin with its first member, and the test's own requests go to its last.
type site struct {
	*procs.Cluster
	t     *testing.T
	links *links.Net
	goes  *client.Client
}

// newSite starts three members of this build, unless config says otherwise.
func newSite(t *testing.T, config procs.Config) *site {
	t.Helper()
	config.Kind = procs.Witan
	config.Dir = t.TempDir()
	config.Members = cmp.Or(config.Members, 3)
	config.Groups = cmp.Or(config.Groups, 1)
	if config.Binary == "" {
		config.Binary = binaries.Binary(t, "witan")
	}
	cluster, err := procs.New(config)
	must(t, err)
	t.Cleanup(cluster.Close)
	s := &site{Cluster: cluster, t: t, links: config.Links}
	must(t, s.Start())
	s.awaitReady(s.Members...)
	s.goes, err = client.New(client.Config{Endpoints: []string{s.last().Client}})
	must(t, err)
	return s
}

func (s *site) last() *procs.Member { return s.Members[len(s.Members)-1] }

func (s *site) awaitReady(members ...*procs.Member) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), poll.Limit)
	defer cancel()
	for _, m := range members {
		must(s.t, m.Ready(ctx))
	}
}

func (s *site) urls() (urls []string) {
	for _, m := range s.Members {
		urls = append(urls, m.Client)
	}
	return urls
}

var httpClient = &http.Client{Timeout: 15 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// request returns the body of a response below 500. It retries through an election, so a write must be repeatable.
func (s *site) request(t *testing.T, method, target, body string) (text string) {
	t.Helper()
	key := fmt.Sprint(time.Now().UnixNano())
	poll.UntilNil(t, func() error {
		req, err := http.NewRequestWithContext(t.Context(), method, s.last().Client+target, strings.NewReader(body))
		must(t, err)
		req.Header.Set("Idempotency-Key", key)
		resp, err := httpClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		data, err := io.ReadAll(resp.Body)
		if text = string(data); resp.StatusCode >= http.StatusInternalServerError {
			return fmt.Errorf("%s %s: %s", method, target, text)
		}
		return err
	})
	return text
}

func (s *site) put(t *testing.T, key, value string) {
	t.Helper()
	wantText(t, s.request(t, "PUT", "/v2/keys"+key+"?raw=true", value), `"action"`)
}

// await waits until the response to a GET has the text.
func (s *site) await(t *testing.T, target, text string) {
	t.Helper()
	poll.UntilNil(t, func() error {
		if got := s.request(t, "GET", target, ""); !strings.Contains(got, text) {
			return fmt.Errorf("%s lacks %s: %s", target, text, got)
		}
		return nil
	})
}

// outlast returns when a key with the given TTL has expired, and with it every older key that nobody renews.
func (s *site) outlast(t *testing.T, ttl int) {
	t.Helper()
	key := fmt.Sprint("/v2/keys/clock/", time.Now().UnixNano())
	s.request(t, "PUT", fmt.Sprint(key, "?ttl=", ttl), "")
	s.await(t, key+"?quorum=true", `"errorCode":100`)
}

func wantText(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("%q is missing in %q", part, text)
	}
}

// program is a driver whose failures fail the test.
type program struct {
	*drivers.Driver
	t    *testing.T
	name string // of its language; the scenarios put it into keys and names, so that all can share a cluster
}

func startProgram(t *testing.T, l drivers.Language, env ...string) *program {
	t.Helper()
	return startProgramIn(t, repository, l, env...)
}

// startProgramIn starts the driver of a tree that is laid out like the repository.
func startProgramIn(t *testing.T, root string, l drivers.Language, env ...string) *program {
	t.Helper()
	binaries.Program(t, l.Runtime)
	// go test caches a result until something changes that the test itself has opened.
	for _, dir := range []string{"drivers", repository + "/openapi/" + l.Library} {
		must(t, filepath.Walk(dir, func(_ string, _ fs.FileInfo, err error) error { return err }))
	}
	d, err := drivers.Start(l, root, filepath.Join(t.TempDir(), "log"), env...)
	must(t, err)
	t.Cleanup(func() {
		if d.Kill(); t.Failed() {
			t.Logf("%s has printed:\n%s", l.Name, d.Log())
			for line, err := d.Reports().Next(0); err == nil; line, err = d.Reports().Next(0) {
				t.Logf("%s has reported %s: %s", l.Name, line.Error, line.Message)
			}
		}
	})
	return &program{d, t, l.Name}
}

func connect(t *testing.T, l drivers.Language, endpoints ...string) *program {
	t.Helper()
	p := startProgram(t, l)
	p.do("open", args{"endpoints": endpoints}).want(nil)
	return p
}

// eachLanguage runs a scenario once for each library, one after another.
func eachLanguage(t *testing.T, scenario func(*testing.T, drivers.Language)) {
	t.Helper()
	for _, l := range drivers.Languages() {
		t.Run(l.Name, func(t *testing.T) { scenario(t, l) })
	}
}

// eachLibrary is like eachLanguage, but leaves out asyncio, which has no package and no page of its own.
func eachLibrary(t *testing.T, scenario func(*testing.T, drivers.Language)) {
	t.Helper()
	for _, l := range drivers.Languages() {
		if l.Name == l.Library {
			t.Run(l.Name, func(t *testing.T) { scenario(t, l) })
		}
	}
}

// inParallel is like eachLanguage, for a scenario that spends its time waiting.
func inParallel(t *testing.T, scenario func(*testing.T, drivers.Language)) {
	t.Helper()
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		t.Parallel()
		scenario(t, l)
	})
}

// language returns the language with this name, and skips the test if $LANGUAGES leaves it out.
func language(t *testing.T, name string) drivers.Language {
	t.Helper()
	for _, l := range drivers.Languages() {
		if l.Name == name {
			return l
		}
	}
	t.Skipf("$LANGUAGES leaves %s out", name)
	return drivers.Language{}
}

// connectAll returns a program in each language, for scenarios in which all meet the same fault.
func (s *site) connectAll() (programs []*program) {
	for _, l := range drivers.Languages() {
		programs = append(programs, connect(s.t, l, s.urls()...))
	}
	return programs
}

func (p *program) do(op string, a args) call {
	return call{p.Send(op, a), p, fmt.Sprint(p.name, ": ", op, " ", a)}
}

// reported waits for a report of this kind, skipping all others, and returns its message.
func (p *program) reported(kind string) string {
	p.t.Helper()
	for deadline := time.Now().Add(poll.Limit); time.Now().Before(deadline); {
		if line, _ := p.Reports().Next(time.Until(deadline)); line.Error == kind {
			return line.Message
		}
	}
	p.t.Fatalf("%s has not reported %s", p.name, kind)
	return ""
}

// reportsUntilExit closes the client, ends the program, and returns the reports that the test has not read.
func (p *program) reportsUntilExit() (reports []string) {
	p.t.Helper()
	p.do("close", nil).ok()
	must(p.t, p.EndInput())
	poll.Until(p.t, "the program exits", p.Exited)
	for line, err := p.Reports().Next(0); err == nil; line, err = p.Reports().Next(0) {
		reports = append(reports, line.Error+": "+line.Message)
	}
	return reports
}

func (p *program) pause() {
	p.t.Helper()
	must(p.t, p.Signal(syscall.SIGSTOP))
	poll.Until(p.t, "the driver has stopped", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Cmd.Process.Pid))
		return strings.Contains(string(status), "(stopped)")
	})
}

func (p *program) resume() { must(p.t, p.Signal(syscall.SIGCONT)) }

// call is a running command.
type call struct {
	*drivers.Call
	p    *program
	what string
}

// of returns the arguments of a command that refers to the result of c.
func (c call) of() args { return args{"of": c.ID} }

// result reads the command's next value. The command must not fail.
func (c call) result(into any) call {
	c.p.t.Helper()
	if err := c.Decode(poll.Limit, into); err != nil {
		c.p.t.Fatalf("%s: %v", c.what, err)
	}
	return c
}

func (c call) ok() call {
	c.p.t.Helper()
	return c.result(new(any))
}

// want compares the command's next values, as JSON.
func (c call) want(values ...any) call {
	c.p.t.Helper()
	for _, want := range values {
		var got any
		c.result(&got)
		gotText, _ := json.Marshal(got)
		wantText, _ := json.Marshal(want)
		if string(gotText) != string(wantText) {
			c.p.t.Fatalf("%s: got %s, want %s", c.what, gotText, wantText)
		}
	}
	return c
}

// fails wants an error of the kind, and returns its message.
func (c call) fails(kind string) string {
	c.p.t.Helper()
	line, err := c.Next(poll.Limit)
	if err != nil || line.Error != kind {
		c.p.t.Fatalf("%s: got %s%s %s (%v), want the error %s", c.what, line.Value, line.Error, line.Message, err, kind)
	}
	return line.Message
}

// pending wants the command to have printed nothing new.
func (c call) pending() {
	c.p.t.Helper()
	if line, err := c.Next(0); err == nil {
		c.p.t.Fatalf("%s: got %s%s %s, want it to wait", c.what, line.Value, line.Error, line.Message)
	}
}

// awaitPick waits until the service has only the given address.
func (p *program) awaitPick(service, address string) {
	p.t.Helper()
	const picks = 50
	poll.Until(p.t, p.name+" picks "+address, func() bool {
		var counts map[string]int
		return p.do("pick", args{"name": service, "count": picks}).Decode(poll.Limit, &counts) == nil && counts[address] == picks
	})
}
