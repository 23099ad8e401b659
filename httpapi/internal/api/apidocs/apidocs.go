// Package apidocs serves /docs/, where a browser shows the OpenAPI document and
// can send its requests to the same server.
//
// The viewer is Swagger UI, from the files that swgui embeds. The page around
// it is ours, because swgui's has inline scripts, which the
// Content-Security-Policy would have to allow.
package apidocs

import (
	"compress/gzip"
	"embed"
	"io"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/swaggest/swgui/v5/static"

	"github.com/witan-kv/witan/httpapi/internal/api/console"
)

// policy lets the page talk to this server only. Swagger UI sets style attributes.
const policy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

//go:embed index.html order.js start.js page.css
var own embed.FS

// files maps the last segment of a URL to the embedded file.
var files = map[string]struct {
	fs                embed.FS
	name, contentType string
}{
	"":                     {own, "index.html", "text/html; charset=utf-8"},
	"start.js":             {own, "start.js", "text/javascript; charset=utf-8"},
	"order.js":             {own, "order.js", "text/javascript; charset=utf-8"},
	"page.css":             {own, "page.css", "text/css; charset=utf-8"},
	"console.css":          {console.Files, "ui/style/base.css", "text/css; charset=utf-8"}, // /ui may be turned off
	"swagger-ui-bundle.js": {static.FS, "swagger-ui-bundle.js.gz", "text/javascript; charset=utf-8"},
	"swagger-ui.css":       {static.FS, "swagger-ui.css.gz", "text/css; charset=utf-8"},
}

// sendTimeout is how long a client may take to read a file; the largest has 1.5 MB.
const sendTimeout = 2 * time.Minute

// Serve handles a GET or HEAD of the page or of one of its files.
func Serve(w http.ResponseWriter, r *http.Request) {
	_, name := path.Split(r.URL.Path)
	file := files[name]
	f, err := file.fs.Open(file.name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	defer f.Close()
	h := w.Header()
	var body io.Reader = f
	if path.Ext(file.name) == ".gz" {
		h.Add("Vary", "Accept-Encoding")
		h.Set("Cache-Control", "max-age=3600")
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			h.Set("Content-Encoding", "gzip")
		} else if body, err = gzip.NewReader(f); err != nil {
			panic(err) // the files are embedded, and a test reads them all
		}
	}
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Type", file.contentType)
	// Both can only fail when the client is gone.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(sendTimeout))
	_, _ = io.Copy(w, body)
}
