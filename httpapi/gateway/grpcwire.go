package gateway

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// This file writes a gRPC call as a request of HTTP/2, and reads its response.

const (
	prefixBytes  = 5      // of a message: whether it is compressed, and its length
	binarySuffix = "-bin" // of metadata that travels in base64
)

// ownHeaders describe one connection or one encoding of a call, and are not passed on.
var ownHeaders = map[string]bool{
	":authority": true, "host": true, "connection": true, "upgrade": true, "transfer-encoding": true, "te": true, "expect": true,
	"content-length": true, "content-type": true, "grpc-accept-encoding": true, "grpc-encoding": true, "grpc-status": true, "grpc-message": true,
}

// headerOf returns the header of a call that has md and the deadline of ctx.
func headerOf(ctx context.Context, md metadata.MD) http.Header {
	h := http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	for name, values := range md {
		if ownHeaders[name] {
			continue
		}
		for _, value := range values {
			if strings.HasSuffix(name, binarySuffix) {
				value = base64.RawStdEncoding.EncodeToString([]byte(value))
			}
			h.Add(name, value)
		}
	}
	if deadline, ok := ctx.Deadline(); ok {
		const most = 99_999_999 // a timeout has eight digits
		left := max(time.Until(deadline), 0)
		if n := left.Milliseconds() + 1; n <= most {
			h.Set("Grpc-Timeout", strconv.FormatInt(n, 10)+"m")
		} else if n := int64(left.Seconds()) + 1; n <= most {
			h.Set("Grpc-Timeout", strconv.FormatInt(n, 10)+"S")
		}
	}
	return h
}

// metadataOf returns the metadata in a header or trailer.
func metadataOf(h http.Header) metadata.MD {
	md := metadata.MD{}
	for name, values := range h {
		if name = strings.ToLower(name); ownHeaders[name] {
			continue
		}
		for _, value := range values {
			if strings.HasSuffix(name, binarySuffix) {
				raw, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(value, "=")) // a member encodes it well
				value = string(raw)
			}
			md[name] = append(md[name], value)
		}
	}
	return md
}

// resultOf returns the status of a response whose body has ended.
func resultOf(resp *http.Response) result {
	h := resp.Trailer
	if h == nil { // a call without a message may have only a header
		h = resp.Header
	}
	code, err := strconv.ParseUint(h.Get("Grpc-Status"), 10, 32)
	if err != nil {
		return result{err: fmt.Errorf("the response (%s) has no status of gRPC", resp.Status), broken: true}
	}
	message := h.Get("Grpc-Message")
	if plain, err := url.PathUnescape(message); err == nil {
		message = plain
	}
	return result{err: status.Error(codes.Code(code), message), trailer: metadataOf(h)}
}

// framed returns a message with its prefix, and frees data.
func framed(data mem.BufferSlice) []byte {
	defer data.Free()
	b := make([]byte, prefixBytes+data.Len())
	binary.BigEndian.PutUint32(b[1:], uint32(data.Len()))
	data.CopyTo(b[prefixBytes:])
	return b
}

// nextSize reads the prefix of a message. Its error is io.EOF after the last one.
func nextSize(body io.Reader) (int, error) {
	var prefix [prefixBytes]byte
	if _, err := io.ReadFull(body, prefix[:]); err != nil {
		return 0, err
	}
	if prefix[0] != 0 { // the gateway accepts no compression
		return 0, fmt.Errorf("a response begins with %q, which is no plain message of gRPC", prefix[:])
	}
	return int(binary.BigEndian.Uint32(prefix[1:])), nil
}

// requestBody is the messages for one member. It knows whether the member may have got any.
type requestBody struct {
	io.ReadCloser
	begin func() // if not nil, it is called before the first byte is read
	state atomic.Int32
}

// The states of a requestBody.
const (
	bodyUnread = iota
	bodyRead
	bodyWithheld
)

// Read implements io.Reader.
func (b *requestBody) Read(p []byte) (int, error) {
	if b.state.CompareAndSwap(bodyUnread, bodyRead) && b.begin != nil {
		b.begin()
	}
	if b.state.Load() == bodyWithheld {
		return 0, io.ErrClosedPipe
	}
	return b.ReadCloser.Read(p)
}

// withhold reports whether nothing has been read. Then nothing will be.
func (b *requestBody) withhold() bool { return b.state.CompareAndSwap(bodyUnread, bodyWithheld) }
