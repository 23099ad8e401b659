package rest

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

const headerAfter = "X-Witan-After"

// LinkNext sets the headers of a page whose successor is the same request with another "after".
func LinkNext(h http.Header, r *http.Request, after string) {
	var query strings.Builder
	for raw := r.URL.RawQuery; raw != ""; {
		var name, value string
		if name, value, raw, _ = httpserver.NextParameter(raw); name != "after" && name != "" {
			query.WriteString(EscapeParameter(name) + "=" + EscapeParameter(value) + "&")
		}
	}
	SetNextPage(h, r, route.Path(r.URL.Path), query.String()+"after="+EscapeParameter(after), EscapeParameter(after))
}

// SetNextPage sets the headers of a page that is not the last. The link has the path, for clients that
// append it to the host. Behind a proxy it is only a query, which keeps any prefix that the proxy has
// removed (RFC 3986 §5.2.2).
func SetNextPage(h http.Header, r *http.Request, path, query, after string) {
	link := "?" + query
	if !ShowsProxy(r.Header) {
		link = linkSeparators.Replace((&url.URL{Path: path}).EscapedPath()) + link
	}
	h.Set("Link", "<"+link+`>; rel="next"`)
	h.Set(headerAfter, after)
}

// linkSeparators escapes the characters at which some clients split Link, even inside the URL.
var linkSeparators = strings.NewReplacer(";", "%3B", ",", "%2C")

// proxyHeaders are set by proxies, and never by a gateway.
var proxyHeaders = []string{"Forwarded", "X-Forwarded-Host", "X-Forwarded-Prefix", "X-Forwarded-Proto", "X-Real-Ip"}

// ShowsProxy reports whether a request has passed a proxy other than witan's gateways, which keep the
// path. Each gateway adds its name to Via, and an address to X-Forwarded-For.
func ShowsProxy(h http.Header) bool {
	gateways, addresses := 0, 0
	for _, list := range h["Via"] {
		for hop := range strings.SplitSeq(list, ",") {
			if !strings.HasPrefix(strings.TrimSpace(hop), "1.1 witan-") {
				return true
			}
			gateways++
		}
	}
	for _, list := range h["X-Forwarded-For"] {
		addresses += 1 + strings.Count(list, ",")
	}
	return addresses > gateways || slices.ContainsFunc(proxyHeaders, func(name string) bool { return h[name] != nil })
}

// EscapeParameter percent-encodes the bytes that are unsafe in a query or in a header. Unlike
// url.QueryEscape, it leaves ordinary keys unchanged.
func EscapeParameter(s string) string {
	var b []byte
	for _, c := range []byte(s) {
		if c <= ' ' || c > '~' || strings.IndexByte("\"#%&+,;<>[\\]^`{|}", c) >= 0 {
			b = fmt.Appendf(b, "%%%02X", c)
		} else {
			b = append(b, c)
		}
	}
	return string(b)
}
