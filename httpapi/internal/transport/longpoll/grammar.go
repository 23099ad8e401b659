package longpoll

import "bytes"

// This file recognizes the requests that the pool may serve itself. Anything outside this grammar
// is left to net/http.
//
//	request = "GET /" target "wait=true" target " HTTP/1.1" CRLF *( name ": " value CRLF ) CRLF
//	target  = printable ASCII except space and "#"
//	name    = letters, digits and "-"; none of specialHeaders
//	value   = printable ASCII without leading or trailing space
//
// There must be exactly one Host, a name or an address with an optional port, and Connection may
// only be keep-alive. FuzzPlainWatch checks that net/http's server parses these requests alike.

var (
	get     = []byte("GET /")
	wait    = []byte("wait=true")
	http11  = []byte(" HTTP/1.1")
	lineEnd = []byte("\r\n")

	host      = []byte("host")
	keepAlive = []byte("keep-alive")

	// specialHeaders change how net/http frames or handles a request.
	specialHeaders = [...][]byte{
		[]byte("content-length"), []byte("transfer-encoding"), []byte("te"), []byte("trailer"),
		[]byte("expect"), []byte("upgrade"), []byte("http2-settings"), []byte("proxy-connection"),
	}
)

// isPlainWatch reports whether text is exactly one request of the grammar above.
func isPlainWatch(text []byte) bool {
	line, rest, ok := bytes.Cut(text, lineEnd)
	target, isGet := bytes.CutPrefix(line, get)
	target, is11 := bytes.CutSuffix(target, http11)
	if !ok || !isGet || !is11 || !bytes.Contains(target, wait) || !consistsOf(target, inTarget) {
		return false
	}
	hosts := 0
	for {
		line, rest, ok = bytes.Cut(rest, lineEnd)
		if !ok {
			return false
		}
		if len(line) == 0 {
			return len(rest) == 0 && hosts == 1
		}
		name, value, ok := bytes.Cut(line, []byte(": "))
		if !ok || !isPlainHeader(name, value) {
			return false
		}
		if bytes.EqualFold(name, host) {
			hosts++
		}
	}
}

func isPlainHeader(name, value []byte) bool {
	if len(name) == 0 || !consistsOf(name, inName) || !consistsOf(value, inValue) || !bytes.Equal(value, bytes.TrimSpace(value)) {
		return false
	}
	for _, u := range specialHeaders {
		if bytes.EqualFold(name, u) {
			return false
		}
	}
	switch {
	case bytes.EqualFold(name, host):
		return len(value) > 0 && consistsOf(value, inHost)
	case bytes.EqualFold(name, []byte("connection")):
		return bytes.EqualFold(value, keepAlive)
	}
	return true
}

// Character classes: the parts of a request in which a byte is allowed.
const (
	inTarget uint8 = 1 << iota
	inName
	inValue
	inHost
)

var classes = func() (c [256]uint8) {
	for b := byte(' '); b <= '~'; b++ {
		c[b] = inValue
		if b != ' ' && b != '#' {
			c[b] |= inTarget
		}
	}
	for _, b := range []byte("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") {
		c[b] |= inName | inHost
	}
	for _, b := range []byte(".:_[]") {
		c[b] |= inHost
	}
	return c
}()

func consistsOf(text []byte, class uint8) bool {
	for _, b := range text {
		if classes[b]&class == 0 {
			return false
		}
	}
	return true
}
