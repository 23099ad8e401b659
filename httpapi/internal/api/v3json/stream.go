package v3json

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/store/v3kv"
)

// memoryWait is how long a large message waits for the memory of its text. The wait must end, because
// the waiting streams may hold the whole budget for their messages.
const memoryWait = 10 * time.Second

// longAgo is a deadline that interrupts a read.
var longAgo = time.Unix(1, 0)

// transport carries the messages of a stream.
type transport interface {
	// Read reads the client's requests, which are JSON objects one after the other.
	io.Reader
	// interrupt makes a Read return.
	interrupt()
	// send sends one message, which is a line. The status counts if it is the first.
	send(status int, line []byte) error
	// sendInParts sends the text that write writes as one message, which is not the first.
	sendInParts(write func(io.Writer) error) error
}

// serveStream serves a call whose requests are in r's body, and whose responses are lines.
func (s *Server) serveStream(w http.ResponseWriter, r *http.Request, m *method) error {
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	t := &exchange{w: w, r: r, cancel: cancel}
	if r.ContentLength >= 0 {
		t.bodyEnded()
	}
	s.run(ctx, cancel, w, m, t)
	if t.stop != nil {
		t.stop()
	}
	if t.broken {
		panic(http.ErrAbortHandler) // so that the client sees a failed connection, and not malformed JSON
	}
	return nil
}

// exchange is the transport over a request and its response.
type exchange struct {
	w      http.ResponseWriter
	r      *http.Request
	cancel context.CancelFunc
	stop   func() // of the wait for a disconnect; nil until the body has arrived
	begun  bool   // the response's header is written
	broken bool   // the response ends within a line
}

// bodyEnded begins to wait for a disconnect. Until then a Read finds it.
func (t *exchange) bodyEnded() {
	if t.stop == nil {
		t.stop = clientconn.OnDisconnect(t.r, t.cancel)
	}
}

func (t *exchange) Read(p []byte) (int, error) {
	n, err := t.r.Body.Read(p)
	if errors.Is(err, io.EOF) {
		t.bodyEnded()
	}
	return n, err
}

func (t *exchange) interrupt() {
	if t.r.ContentLength < 0 { // otherwise the body is in memory
		_ = http.NewResponseController(t.w).SetReadDeadline(longAgo) // unsupported without a connection
	}
}

// send makes one chunk of HTTP of each line, because some clients parse chunks. The connection has the
// write timeout.
func (t *exchange) send(status int, line []byte) error {
	if !t.begun {
		t.begun = true
		t.w.Header().Set("X-Accel-Buffering", "no")
		t.w.Header()[reply.HeaderContentType] = reply.JSONType
		t.w.WriteHeader(status)
	}
	if _, err := t.w.Write(line); err != nil {
		return err
	}
	return http.NewResponseController(t.w).Flush()
}

func (t *exchange) sendInParts(write func(io.Writer) error) error {
	if err := write(t.w); err != nil {
		t.broken = true
		return err
	}
	if t.send(http.StatusOK, []byte("\n")) != nil {
		return errStreamEnded
	}
	return nil
}

// run calls m, and sends its error as the last message. When it returns, ctx is canceled and t is no
// longer in use, although goroutines of the service may still call the stream.
func (s *Server) run(ctx context.Context, cancel context.CancelFunc, w http.ResponseWriter, m *method, t transport) {
	st := &stream{server: s, ctx: ctx, transport: t, manyRequests: m.stream.ClientStreams}
	st.input = input{from: t, limit: s.maxText(), share: s.config.Memory.Share()}
	st.requests = json.NewDecoder(&st.input)
	defer st.close(cancel)
	defer context.AfterFunc(s.config.Closing, cancel)()
	info := &grpc.StreamServerInfo{FullMethod: m.name, IsClientStream: m.stream.ClientStreams, IsServerStream: true}
	if err := s.services.Stream(m.service, st, info, m.stream.Handler); err != nil {
		e := v3http.ErrorOf(err)
		e.Record(w)
		st.sendError(e)
	}
}

// stream is a grpc.ServerStream of JSON messages.
type stream struct {
	server       *Server
	ctx          context.Context
	transport    transport
	manyRequests bool

	// recvMu is held while the transport is read, and sendMu while it is written. They are not nested.
	recvMu   sync.Mutex
	input    input
	requests *json.Decoder // nil once the stream is closed

	sendMu sync.Mutex
	ended  bool // nothing more may be sent
}

func (st *stream) Context() context.Context  { return st.ctx }
func (*stream) SetHeader(metadata.MD) error  { return nil }
func (*stream) SendHeader(metadata.MD) error { return nil }
func (*stream) SetTrailer(metadata.MD)       {}

// SetWriteDeadline replaces the write timeout, except on a WebSocket. It may be called during a send.
func (st *stream) SetWriteDeadline(deadline time.Time) {
	if t, ok := st.transport.(*exchange); ok {
		_ = http.NewResponseController(t.w).SetWriteDeadline(deadline) // unsupported without a connection
	}
}

var errStreamEnded = status.Error(codes.Canceled, "the stream has ended")

// RecvMsg returns io.EOF at the end of the body.
func (st *stream) RecvMsg(m any) error {
	st.recvMu.Lock()
	defer st.recvMu.Unlock()
	if st.requests == nil {
		return errStreamEnded
	}
	var text json.RawMessage
	err := st.requests.Decode(&text)
	st.input.decoded = st.requests.InputOffset()
	if !st.manyRequests && (err == nil || errors.Is(err, io.EOF)) { // an empty body is an empty request
		err = nil
		go st.drain()
	}
	if err == nil {
		share := st.server.config.Memory.Share()
		defer share.Close()
		return st.server.decode(st.ctx, text, m.(proto.Message), &share)
	}
	if _, bad := errors.AsType[*json.SyntaxError](err); bad || errors.Is(err, io.ErrUnexpectedEOF) {
		return v3http.Invalid("%s", err)
	}
	return err
}

// drain reads on after the only request, which is how a disconnect is found.
func (st *stream) drain() {
	st.recvMu.Lock()
	defer st.recvMu.Unlock()
	if st.requests != nil {
		_, _ = io.Copy(io.Discard, st.transport) // a failure cancels the context
	}
}

func (st *stream) SendMsg(m any) error {
	if large, ok := m.(*v3kv.Response); ok {
		return st.sendLarge(large)
	}
	message := m.(proto.Message)
	b := v3http.NewBuffer(nil)
	defer b.Release()
	if size := proto.Size(message); size > reply.Chunk {
		share := st.server.config.Memory.Share()
		defer share.Close()
		ctx, cancel := context.WithTimeout(st.ctx, memoryWait)
		defer cancel()
		if share.Wait(ctx, 2*size) != nil {
			return budget.ErrExhausted
		}
		b.B = slices.Grow(b.B, size+size/2)
	}
	b.Text(`{"result":`)
	encode(b, message.ProtoReflect())
	b.Text("}\n")
	return st.send(http.StatusOK, b.B, false)
}

// sendError sends the fields of etcd 3.4, which Patroni needs, and "code" of later releases.
func (st *stream) sendError(e *reply.V3Error) {
	b := v3http.NewBuffer(nil)
	defer b.Release()
	b.Text(`{"error":{"grpc_code":`)
	b.Int(int64(e.Code))
	b.Text(`,"http_code":`)
	b.Int(int64(e.Status))
	b.B = reply.AppendString(append(b.B, `,"message":`...), e.Text)
	b.B = reply.AppendString(append(b.B, `,"http_status":`...), http.StatusText(e.Status))
	b.Text(`,"code":`)
	b.Int(int64(e.Code))
	b.Text("}}\n")
	_ = st.send(e.Status, b.B, true) // fails only if the client is gone
}

func (st *stream) send(code int, line []byte, last bool) error {
	st.sendMu.Lock()
	defer st.sendMu.Unlock()
	if st.ended {
		return errStreamEnded
	}
	err := st.transport.send(code, line)
	if st.ended = last || err != nil; err != nil {
		return errStreamEnded
	}
	return nil
}

func (st *stream) close(cancel context.CancelFunc) {
	cancel()
	st.sendMu.Lock()
	st.ended = true
	st.sendMu.Unlock()

	st.transport.interrupt()
	st.recvMu.Lock()
	defer st.recvMu.Unlock()
	st.requests = nil
	st.input.share.Close()
}

// input bounds the text of each request of a stream. The decoder keeps the buffer of the longest, so
// that memory stays in the budget until the stream ends.
type input struct {
	from          io.Reader
	limit         int
	read, decoded int64 // offsets: the end of what was read, and of the last whole request
	share         budget.Share
}

// Read returns io.EOF, or an error for the client.
func (in *input) Read(p []byte) (int, error) {
	pending := int(in.read - in.decoded)
	if pending > in.limit {
		return 0, tooLarge(pending, in.limit)
	}
	if more := 2*pending - in.share.Held(); pending > reply.Chunk && more > 0 && !in.share.Take(more) {
		return 0, budget.ErrExhausted
	}
	n, err := in.from.Read(p[:min(len(p), reply.Chunk)])
	in.read += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		err = status.Errorf(codes.Canceled, "the body of the request cannot be read: %v", err)
	}
	return n, err
}
