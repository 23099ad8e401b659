// Package console serves /ui/, where a browser shows and changes the keys, the members and the users.
//
// The page is the directory ui: ES modules and CSS, embedded as they are. It calls only the public
// API, so this package knows nothing of the server, and members and gateways share it.
package console

import (
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"
)

// Path is where the page is served.
const Path = "/ui/"

// policy lets the page load from and talk to this server only. Trusted Types without a policy make
// the browser reject every way to turn a string into markup or code.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// sendTimeout is how long a client may take to read a file.
const sendTimeout = time.Minute

// Handlers returns the handlers of GET and HEAD, by the patterns of their routes.
func Handlers() map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{
		"/ui":      func(w http.ResponseWriter, _ *http.Request) { redirect(w, "ui/") },
		Path + "*": serveFile,
	}
}

// Welcome responds to a browser that opens /. It is sent to the console if that is enabled, and otherwise to the API's pages.
func Welcome(w http.ResponseWriter, enabled bool) {
	w.Header().Add("Vary", "Accept")
	if enabled {
		redirect(w, "ui/")
	} else {
		redirect(w, "docs/")
	}
}

// redirect sends a relative location as it is, so that it is also right below a path of a reverse proxy.
func redirect(w http.ResponseWriter, location string) {
	w.Header().Set("Location", location)
	w.Header().Set("Content-Length", "0")
	w.WriteHeader(http.StatusFound)
}

// serveFile sends the page or one of its files.
func serveFile(w http.ResponseWriter, r *http.Request) {
	name, ok := strings.CutPrefix(path.Clean(r.URL.Path), Path)
	if !ok {
		name = "index.html"
	}
	load := files()[name]
	if load == nil {
		http.NotFound(w, r)
		return
	}
	f, h := load(), w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-cache") // after an upgrade, old modules must not meet new ones
	h.Set("ETag", "W/"+f.tag)          // weak, because both encodings have it
	h.Add("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("If-None-Match"), f.tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	body := f.plain
	if len(f.packed) < len(body) && acceptsGzip(r) {
		body = f.packed
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Content-Type", contentTypes[path.Ext(name)])
	// Both can only fail when the client is gone.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(sendTimeout))
	_, _ = w.Write(body)
}

func acceptsGzip(r *http.Request) bool {
	for item := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if name, weight, _ := strings.Cut(strings.ReplaceAll(item, " ", ""), ";q="); name == "gzip" {
			quality, err := strconv.ParseFloat(weight, 64)
			return err != nil || quality > 0
		}
	}
	return false
}
