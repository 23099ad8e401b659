package httpserver

import (
	"bytes"
	"net/http"
	"strconv"
	"sync/atomic"
)

// LengthCounter detects requests that have both Content-Length and Transfer-Encoding. They allow
// request smuggling: a proxy in front of the server may use the other header to find the end of the
// body. net/http silently drops Content-Length from such a request, so the counter follows the
// requests in the raw bytes of the connection. It skips their bodies, which can hold any text.
//
// It counts the chunked requests that are beyond doubt, and stops for good at anything else. So an
// error of its own rejects a request and never admits one.
type LengthCounter struct {
	sound   atomic.Int64 // chunked requests without a Content-Length that were read
	faulty  atomic.Bool  // an HTTP/1.0 request has a Transfer-Encoding, which net/http ignores
	chunked int64        // chunked requests that were served

	state   scanState
	skip    uint64   // bytes of a body or a chunk that are still to come
	line    [48]byte // the start of the current line
	length  int      // of the current line so far
	lineEnd [2]byte  // the last bytes of the current line
	head    head
}

// head is what the lines of a request's head have said so far.
type head struct {
	length           uint64
	hasLength, coded bool
	http10, asterisk bool // asterisk: the target is "*", and net/http may respond by itself
}

// scanState is the kind of line that a LengthCounter expects.
type scanState uint8

const (
	requestLine scanState = iota
	headerLine
	chunkSize
	chunkEnd
	trailerLine
	stopped
)

// Scan must be called with all bytes that are read from the connection, in order.
func (l *LengthCounter) Scan(p []byte) {
	for len(p) > 0 && l.state != stopped {
		if l.skip > 0 {
			n := min(l.skip, uint64(len(p)))
			p, l.skip = p[n:], l.skip-n
			continue
		}
		if l.state == requestLine && l.length == 0 {
			p = bytes.TrimLeft(p, "\r\n")
		}
		part, rest, complete := bytes.Cut(p, []byte("\n"))
		copy(l.line[min(l.length, len(l.line)):], part)
		for _, c := range part[max(len(part)-len(l.lineEnd), 0):] {
			l.lineEnd = [2]byte{l.lineEnd[1], c}
		}
		if l.length += len(part); complete {
			l.state = l.endLine(bytes.TrimSuffix(l.line[:min(l.length, len(l.line))], []byte("\r")))
			l.length = 0
		}
		p = rest
	}
}

// endLine takes the start of a complete line and returns the next state.
func (l *LengthCounter) endLine(line []byte) scanState {
	switch {
	case l.state == requestLine:
		_, target, _ := bytes.Cut(line, []byte(" "))
		l.head = head{http10: l.lineEnd[1] == '0' || l.lineEnd == [2]byte{'0', '\r'}, asterisk: bytes.HasPrefix(target, []byte("*"))}
		return headerLine
	case l.state == headerLine && len(line) == 0:
		return l.endHead()
	case l.state == headerLine:
		return l.header(line)
	case l.state == chunkSize:
		digits, _, _ := bytes.Cut(line, []byte(";"))
		size, err := strconv.ParseUint(string(bytes.TrimSpace(digits)), 16, 64)
		if l.skip = size; err != nil {
			return stopped
		} else if size == 0 {
			return trailerLine
		}
		return chunkEnd
	case l.state == chunkEnd:
		return chunkSize
	case len(line) == 0:
		return requestLine
	}
	return trailerLine
}

func (l *LengthCounter) header(line []byte) scanState {
	switch name, value, _ := bytes.Cut(line, []byte(":")); {
	case isName(name, "Transfer-Encoding"):
		l.head.coded = true
	case isName(name, "Content-Length"):
		length, err := strconv.ParseUint(string(bytes.TrimSpace(value)), 10, 64)
		if err != nil || l.length > len(l.line) {
			return stopped
		}
		l.head.length, l.head.hasLength = length, true
	}
	return headerLine
}

func isName(name []byte, want string) bool {
	return len(name) == len(want) && bytes.EqualFold(name, []byte(want))
}

func (l *LengthCounter) endHead() scanState {
	switch h := &l.head; {
	case !h.coded:
		l.skip = h.length
		return requestLine
	case h.http10:
		l.faulty.Store(true)
		return stopped
	case h.hasLength || h.asterisk:
		return stopped
	}
	l.sound.Add(1)
	return chunkSize
}

// fault returns what is wrong with the framing of r, or "". It must be called once for each request
// that is chunked or HTTP/1.0, in order.
func (l *LengthCounter) fault(r *http.Request) string {
	if len(r.TransferEncoding) > 0 {
		if l.chunked++; l.chunked > l.sound.Load() {
			return "the request has both Content-Length and Transfer-Encoding; send one of them"
		}
	} else if l.faulty.Load() { // RFC 9112 §6.1
		return "HTTP/1.0 has no Transfer-Encoding, so the body would not be read; send Content-Length alone, or use HTTP/1.1"
	}
	return ""
}
