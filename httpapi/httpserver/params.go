package httpserver

import (
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unsafe"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// NextParameter returns the first parameter of a query or form body, and the rest of text. Only "&"
// separates parameters; a semicolon is an ordinary character. (etcd 2.3 splits queries at
// semicolons, and etcd built with Go 1.17 or later rejects them.)
func NextParameter(text string) (name, value, rest string, err error) {
	pair, rest, _ := strings.Cut(text, "&")
	name, value, _ = strings.Cut(pair, "=")
	if name, err = unescape(name); err != nil {
		return "", "", rest, err
	}
	if value, err = unescape(value); err != nil {
		return "", "", rest, err
	}
	return name, value, rest, nil
}

// unescape is url.QueryUnescape, and much faster for long texts. It copies only a text with escapes.
func unescape(text string) (string, error) {
	if strings.IndexByte(text, '%') < 0 {
		return strings.ReplaceAll(text, "+", " "), nil
	}
	plain := make([]byte, len(text)) // no escape is shorter than its byte
	n := 0
	for i := 0; i < len(text); i, n = i+1, n+1 {
		c := text[i]
		switch c {
		case '+':
			c = ' '
		case '%':
			if i+2 >= len(text) || hexValue[text[i+1]]|hexValue[text[i+2]] == notHex {
				return url.QueryUnescape(text) // for its error
			}
			c = hexValue[text[i+1]]<<4 | hexValue[text[i+2]]
			i += 2
		}
		plain[n] = c
	}
	return unsafe.String(unsafe.SliceData(plain), n), nil
}

const notHex = 0xff

// hexValue maps hexadecimal digits to their values, and other bytes to notHex.
var hexValue = func() (values [256]byte) {
	for c := range values {
		values[c] = notHex
		if n, err := strconv.ParseUint(string(rune(c)), 16, 4); err == nil {
			values[c] = byte(n)
		}
	}
	return values
}()

// Parameter returns the first value of name in a query or form body. It skips malformed parameters.
func Parameter(text, name string) (value string, given bool) {
	for text != "" {
		n, v, rest, err := NextParameter(text)
		if err == nil && n == name {
			return v, true
		}
		text = rest
	}
	return "", false
}

// IsWatch reports whether a request waits for events, without limit. It must agree
// with the handlers: limits count by it, and a gateway ends only watches when their client leaves.
func IsWatch(r *http.Request) bool {
	switch waits := route.Of(r).Waits; {
	case waits == route.Never || waits == route.Always:
		return waits == route.Always
	case waits == route.WhileSending:
		return r.ContentLength < 0 || r.Method == http.MethodGet
	case waits == route.OnRequest || waits == route.OrStreams:
		return BoolParameter(r, "wait") || AcceptsEventStream(r)
	case r.Method != http.MethodGet || r.URL.RawQuery == "" || !BoolParameter(r, "wait"):
		return false
	default:
		return waits == route.InHandler || !BoolParameter(r, "quorum")
	}
}

// BoolParameter reports whether a query parameter is true. An invalid value counts as false; the
// handler reports it.
func BoolParameter(r *http.Request, name string) bool {
	value, _ := Parameter(r.URL.RawQuery, name)
	on, err := strconv.ParseBool(value)
	return err == nil && on
}

// Accepts reports whether the Accept header allows a media type. The type is given
// with the ranges that include it, the most specific first; the first one that the
// header names decides.
func Accepts(r *http.Request, ranges ...string) bool {
	for _, wanted := range ranges {
		for item := range strings.SplitSeq(strings.Join(r.Header["Accept"], ","), ",") {
			if name, _, _ := strings.Cut(item, ";"); strings.EqualFold(strings.TrimSpace(name), wanted) {
				_, params, _ := mime.ParseMediaType(item) // malformed parameters count as none
				quality, err := strconv.ParseFloat(params["q"], 64)
				return err != nil || quality > 0
			}
		}
	}
	return false
}
