package longpoll

import "bytes"

// The grammar of the requests that are served here. It is closed: whatever it does not
// name is for net/http to take or to refuse.
//
//	request = "GET /" target "wait=true" target " HTTP/1.1" CRLF *( name ": " value CRLF ) CRLF
//	target  = printable ASCII but for blanks and "#"
//	name    = letters, digits and "-", and no name that says how long the
//	          request is, or asks for more than an answer
//	value   = printable ASCII that neither begins nor ends with a blank
//
// with one Host, whose value is a name or an address, perhaps with a port.
// net/http understands all of these, and in one way only (FuzzPlainWatch).
var (
	get     = []byte("GET /")
	wait    = []byte("wait=true")
	http11  = []byte(" HTTP/1.1")
	lineEnd = []byte("\r\n")

	host      = []byte("host")
	keepAlive = []byte("keep-alive")

	// specialHeaders are headers that make net/http do something.
	specialHeaders = [...][]byte{
		[]byte("content-length"), []byte("transfer-encoding"), []byte("te"), []byte("trailer"),
		[]byte("expect"), []byte("upgrade"), []byte("http2-settings"), []byte("proxy-connection"),
	}
)

// isPlainWatch reports whether text is the head of such a request, and nothing else.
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

// What a byte may be part of.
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
