//go:build e2e

package console_test

// This file drives Chromium, or with -firefox hands its commands to firefox_e2e_test.go, and fails a test whose page misbehaves.
// What a user can do on a page is in actions_e2e_test.go.

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	cdplog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// patience is how long a page may take for anything. Only a failing test waits that long.
const patience = time.Minute

var (
	//go:embed testdata/user.js
	userScript string
	//go:embed testdata/audit.js
	auditScript string
)

// chromium is the one browser of all tests. The first page starts it.
var chromium struct {
	once sync.Once
	ctx  context.Context
	stop context.CancelFunc
	err  error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if chromium.stop != nil {
		chromium.stop()
	}
	firefox.stop()
	os.Exit(code)
}

func startChromium(program string) {
	options := append(chromedp.DefaultExecAllocatorOptions[:], // these turn off background networking
		chromedp.ExecPath(program), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.StartTimeout(3*patience),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("lang", "en-US"),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.*"))
	allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
	chromium.ctx, _ = chromedp.NewContext(allocator) //nolint:fatcontext // it runs once
	chromium.stop, chromium.err = stop, chromedp.Do(chromium.ctx)
}

// page is a browser window that shares no storage, cache or connection with another. Its methods wait for
// what they need, and end the test if it does not come.
type page struct {
	*window
	t     *testing.T
	scope []map[string]string // see within and row
}

// window is the state that the scopes of a page share.
type window struct {
	ctx       context.Context
	base      string // the server's URL, without a final slash
	downloads string
	width     int
	height    int
	scheme    string
	tab       *firefoxTab // nil in Chromium

	mu       sync.Mutex // guards the fields below, which the browser's events write
	requests []string   // "METHOD URL"
	problems []string
	failures []string // Chromium's lines about failed requests
	expected []string // parts of the lines that the test expects
	chooser  int64    // the file input that has asked for a file
}

// openPage opens a route, such as "#/cluster", of the console of the server at base.
func openPage(t *testing.T, base, route string) *page {
	t.Helper()
	p := newPage(t, base)
	p.open(route)
	return p
}

// newPage returns an empty window for the server at base.
func newPage(t *testing.T, base string) *page {
	t.Helper()
	p := &page{t: t, window: &window{base: base}}
	if *inFirefox {
		p.openInFirefox()
	} else {
		p.openInChromium()
	}
	t.Cleanup(func() {
		_ = p.try("Runtime.evaluate", params{"expression": "0"}, nil) // its answer comes after all earlier events
		p.report()
	})
	p.cdp("Page.addScriptToEvaluateOnNewDocument", params{"source": userScript + auditScript}, nil)
	p.resize(1280, 800)
	p.colorScheme("light")
	return p
}

func (p *page) openInChromium() {
	t := p.t
	t.Helper()
	program := binaries.Chromium(t)
	if chromium.once.Do(func() { startChromium(program) }); chromium.err != nil {
		t.Fatalf("starting Chromium: %v", chromium.err)
	}
	ctx, closeWindow := chromedp.NewContext(chromium.ctx, chromedp.WithNewBrowserContext(), chromedp.WithListener(p.record))
	p.ctx, p.downloads = ctx, t.TempDir()
	t.Cleanup(closeWindow)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("opening a window: %v", err)
	}
	c := chromedp.FromContext(ctx)
	if err := c.Browser.Call(ctx, "Browser.setDownloadBehavior", params{"behavior": "allow", "downloadPath": p.downloads, "browserContextId": c.BrowserContextID}, nil); err != nil {
		t.Fatal(err)
	}
	p.cdp("Page.setInterceptFileChooserDialog", params{"enabled": true}, nil)
	p.cdp("Emulation.setFocusEmulationEnabled", params{"enabled": true}, nil)
}

// record notes an event of the browser. It must not call the browser.
func (p *page) record(event any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		p.noteRequest(e.Request.Method, e.Request.URL)
	case *runtime.EventExceptionThrown:
		p.problems = append(p.problems, "an exception: "+(&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error())
	case *runtime.EventConsoleAPICalled:
		if e.Type == "error" || e.Type == "assert" {
			text := "console.error:"
			for _, arg := range e.Args {
				text += " " + string(arg.Value) + arg.Description
			}
			p.problems = append(p.problems, text)
		}
	case *cdplog.EventEntryAdded: // violations of the Content-Security-Policy are among these
		if line := e.Entry.Text + " " + e.Entry.URL; e.Entry.Level == "error" && e.Entry.Source == "network" {
			p.failures = append(p.failures, line)
		} else if e.Entry.Level == "error" {
			p.problems = append(p.problems, "an error in the console: "+line)
		}
	case *cdppage.EventJavascriptDialogOpening:
		p.problems = append(p.problems, fmt.Sprintf("a JavaScript dialog (%s): %s", e.Type, e.Message))
		go func() { _ = p.try("Page.handleJavaScriptDialog", params{"accept": true}, nil) }()
	case *cdppage.EventFileChooserOpened:
		p.chooser = int64(e.BackendNodeID)
	}
}

// noteRequest is called with p.mu held.
func (p *page) noteRequest(method, url string) {
	p.requests = append(p.requests, method+" "+url)
	if !strings.HasPrefix(url, p.base+"/") && !strings.HasPrefix(url, "blob:") && !strings.HasPrefix(url, "data:") {
		p.problems = append(p.problems, "a request outside "+p.base+": "+url)
	}
}

// takeProblems returns what the page has done wrong since the last call.
func (p *page) takeProblems() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.problems
	for _, line := range p.failures {
		if !slices.ContainsFunc(p.expected, func(part string) bool { return strings.Contains(line, part) }) {
			all = append(all, "a failed request (see expectStatus): "+line)
		}
	}
	p.problems, p.failures = nil, nil
	slices.Sort(all)
	return slices.Compact(all)
}

func (p *page) report() {
	for _, problem := range p.takeProblems() {
		p.t.Error(problem)
	}
}

// expectStatus allows answers with these statuses, which Chromium reports as errors in its console.
func (p *page) expectStatus(statuses ...int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, status := range statuses {
		p.expected = append(p.expected, fmt.Sprintf("a status of %d ", status))
	}
}

// expectOutage allows broken connections and the statuses 5xx.
func (p *page) expectOutage() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expected = append(p.expected, "net::ERR_", "a status of 5")
}

// requested returns the requests so far, each as "METHOD URL".
func (p *page) requested() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.requests)
}

// params are those of a command of the DevTools protocol.
type params = map[string]any

// try sends a command of the DevTools protocol. result may be nil.
func (p *page) try(method string, with params, result any) error {
	if p.tab != nil {
		return p.tab.try(method, with, result)
	}
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	var raw any
	err := chromedp.Do(ctx, chromedp.Func(func(ctx context.Context, t *chromedp.Target) error { return t.Call(ctx, method, with, &raw) }))
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal([]byte(quote(raw)), result)
}

// cdp is try for a command that must succeed.
func (p *page) cdp(method string, with params, result any) {
	p.t.Helper()
	if err := p.try(method, with, result); err != nil {
		p.t.Fatalf("%s: %v", method, err)
	}
}

// quote returns v as a JavaScript literal.
func quote(v any) string {
	text, _ := json.Marshal(v) // tests pass only plain data
	return string(text)
}
