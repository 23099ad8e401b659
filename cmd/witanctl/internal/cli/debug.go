package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/witan-kv/witan/internal/loneauth"
	"github.com/witan-kv/witan/internal/util/unixsocket"
	"github.com/witan-kv/witan/openapi/client"
)

var passwordField = regexp.MustCompile(`"password":"(\\.|[^"\\])*"`)

// curlTransport prints each request as a command that can be pasted into a
// shell. It never prints a password, and leaves out the client's probes.
type curlTransport struct {
	next http.RoundTripper
	out  io.Writer
}

// RoundTrip implements http.RoundTripper.
func (t curlTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.UserAgent() == client.ProbeUserAgent {
		return t.next.RoundTrip(r)
	}
	line := "cURL Command: curl -X " + r.Method + " " + curlTarget(*r.URL)
	if user, _, ok := r.BasicAuth(); ok {
		line += " -u " + ShellQuote(user)
	}
	if isAuthRoute(r) { // as ownTableTransport does
		line += " -H " + ShellQuote(loneauth.TableHeader+": v2")
	}
	switch body, kind := requestBody(r), r.Header.Get("Content-Type"); {
	case body == "":
	case kind == "application/x-www-form-urlencoded":
		line += ` -d "` + body + `"`
	default:
		body = passwordField.ReplaceAllString(body, `"password":"***"`)
		line += " -H " + ShellQuote("Content-Type: "+kind) + " --data-raw " + ShellQuote(body)
	}
	fmt.Fprintln(t.out, line)
	return t.next.RoundTrip(r)
}

// curlTarget returns the arguments with which curl reaches a URL.
func curlTarget(u url.URL) string {
	if !unixsocket.Is(&u) {
		return ShellQuote(u.Redacted())
	}
	socket := u.Host
	u.Scheme, u.Host = strings.Replace(u.Scheme, "unix", "http", 1), unixsocket.ServerName(socket)
	return "--unix-socket " + ShellQuote(socket) + " " + ShellQuote(u.Redacted())
}

func requestBody(r *http.Request) string {
	if r.GetBody == nil {
		return ""
	}
	body, err := r.GetBody()
	if err != nil {
		return ""
	}
	defer body.Close()
	data, _ := io.ReadAll(body) // it is in memory
	return string(data)
}
