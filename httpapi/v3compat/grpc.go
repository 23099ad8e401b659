package v3compat

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const hint = "this server speaks the v2 API: set ETCDCTL_API=2, or use witanctl"

const (
	grpcType    = "application/grpc"
	frameHeader = 5       // a byte for "compressed", then the length of the message
	maxRequest  = 1 << 10 // bytes; the calls that we serve send a few
	callTimeout = 30 * time.Second
)

// Status codes of gRPC.
const (
	codePermissionDenied = 7
	codeUnimplemented    = 12
	codeUnavailable      = 14
)

// status is why a call failed.
type status struct {
	code    int
	message string
}

func unimplemented() *status { return &status{codeUnimplemented, hint} }

// Wrap returns a handler that responds to requests over HTTP/2 itself and passes
// all others to v2. The v2 API is not served over HTTP/2, because a watch takes
// over its connection.
func Wrap(v2 http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.ProtoMajor != 2:
			v2.ServeHTTP(w, r)
		case strings.HasPrefix(r.Header.Get("Content-Type"), grpcType):
			serveGRPC(w, r, v2)
		default:
			http.Error(w, "the v2 API is served over HTTP/1.1; with curl, use --http1.1", http.StatusHTTPVersionNotSupported)
		}
	})
}

// ServeJSONHint responds to a request to etcd's JSON gateway for v3 (/v3/…) with
// 501, in the error format that its clients print.
func ServeJSONHint(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusNotImplemented)
	_ = json.NewEncoder(w).Encode(map[string]any{"error": hint, "message": hint, "code": codeUnimplemented}) // the client may be gone
}

func serveGRPC(w http.ResponseWriter, r *http.Request, v2 http.Handler) {
	// A stream whose deadlines cannot be set is closed already.
	stream, deadline := http.NewResponseController(w), time.Now().Add(callTimeout)
	_ = stream.SetReadDeadline(deadline)
	_ = stream.SetWriteDeadline(deadline)

	reply, failure := call{r, v2}.respond()
	h := w.Header()
	h.Set("Content-Type", grpcType)
	if failure != nil {
		h.Set("Grpc-Status", strconv.Itoa(failure.code))
		h.Set("Grpc-Message", url.PathEscape(failure.message))
		return
	}
	h.Set(http.TrailerPrefix+"Grpc-Status", "0")
	frame := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(reply)))
	_, _ = w.Write(append(frame, reply...)) // the client may be gone
}

// readMessage reads the one message of a unary call.
func readMessage(body io.Reader) (message, error) {
	frame, err := io.ReadAll(io.LimitReader(body, maxRequest))
	if err != nil {
		return nil, err
	}
	if len(frame) < frameHeader || frame[0] != 0 || int(binary.BigEndian.Uint32(frame[1:])) != len(frame)-frameHeader {
		return nil, fmt.Errorf("not one uncompressed message of at most %d bytes", maxRequest)
	}
	return frame[frameHeader:], nil
}
