//go:build e2e

package console_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// faultyPage has each fault that the harness looks for. Its foreign request is to the same server, below another path.
const faultyPage = `<!doctype html><link rel="icon" href="data:,"><meta http-equiv="Content-Security-Policy" content="img-src data:">
<p style="color: #999">pale</p><p style="width: 2000px">wide</p><button></button>
<label>Name <input id="name"></label><label>File <input type="file" onchange="this.files[0].text().then((t) => this.after(t))"></label>
<button onclick="navigator.clipboard.writeText(document.getElementById('name').value)">Copy</button>
<a download="saved.txt" href="data:text/plain,content">Save</a>
<button onclick="misbehave()">Misbehave</button>
<script>
async function misbehave() {
  console.error("logged");
  alert("asked");
  await new Promise((resolve) => Object.assign(new Image(), { onerror: resolve, src: "picture" }));
  await Promise.all([fetch("missing"), fetch("/elsewhere")]);
  document.body.append("done");
  throw new Error("thrown");
}
</script>`

// TestE2EHarness shows that the checks on which the other tests rely can fail.
func TestE2EHarness(t *testing.T) {
	t.Parallel()
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "missing") {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, faultyPage)
	}))
	t.Cleanup(site.Close)
	p := openPage(t, site.URL+"/site", "")

	p.fill("Name", "typed")
	p.press("x", "Backspace", "s")
	if got := p.copied("Copy"); got != "typeds" {
		t.Errorf("copied %q", got)
	}
	if file, content := p.download("Save"); file != "saved.txt" || string(content) != "content" {
		t.Errorf("downloaded %s: %q", file, content)
	}
	p.upload("File", []byte("uploaded"))
	p.see("uploaded")

	p.tabTo("Misbehave")
	p.press("Enter")
	p.see("done")
	found := strings.Join(append(p.unnamed(), p.illegible()...), "\n")
	faults := []string{`"pale" has a contrast of 2.85`, "<html> overflows", "logged", "asked", "Content Security Policy", "a status of 404", "/elsewhere", "thrown"}
	if !*inFirefox {
		faults = append(faults, "a button has no name")
	}
	for _, want := range faults {
		p.retry("looking for faults", func() error {
			if found += strings.Join(p.takeProblems(), "\n"); !strings.Contains(found, want) {
				return fmt.Errorf("%q is not in:\n%s", want, found)
			}
			return nil
		})
	}
}
