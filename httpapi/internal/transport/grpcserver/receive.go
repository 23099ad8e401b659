package grpcserver

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding"
	_ "google.golang.org/grpc/encoding/gzip" // etcd accepts it
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

const (
	// A request has defaultGrace to arrive, and one more second for every minRate bytes, as a body has.
	defaultGrace = 30 * time.Second
	minRate      = 32 << 10

	// smallRequest is the longest message that does not count in the budget.
	smallRequest = 16 << 10

	// tinyRequest is the longest message that the limiter's estimate for a call includes.
	tinyRequest = 1 << 10

	// partBytes is about the memory of a decoded compare or operation, which may be two bytes on the wire.
	partBytes = 128
)

var (
	errNoRequest = status.Error(codes.Internal, "the call has ended without a request")
	errTooSlow   = status.Error(codes.DeadlineExceeded, "the request has not arrived in time; nothing was done")
	errNoMemory  = apierror.New(apierror.Unavailable, budget.ErrExhausted.Error()).Retry(reply.MemoryRetry)
)

// RecvMsg implements grpc.ServerStream. m is a proto.Message, or a *Message, which the caller must free.
func (c *Call) RecvMsg(m any) error {
	share := &c.share
	if c.Route.Streams {
		share = new(c.conn.server.newShare())
		defer share.Close()
	}
	data, err := c.receive(share)
	if err != nil {
		return err
	}
	if !c.Route.Streams && c.Route.Effect != route.Reads {
		if err := c.conn.backlog.Await(c.ctx); err != nil {
			data.Free()
			return status.FromContextError(err).Err()
		}
	}
	if raw, ok := m.(*Message); ok {
		raw.Data = data
		return nil
	}
	defer data.Free()
	whole := data.MaterializeToBuffer(buffers)
	defer whole.Free()
	if _, txn := m.(*pb.TxnRequest); txn && whole.Len() > smallRequest && !share.Take(partBytes*ScanTxn(whole.ReadOnlyData()).Parts) {
		return errNoMemory
	}
	if err := proto.Unmarshal(whole.ReadOnlyData(), m.(proto.Message)); err != nil {
		return status.Errorf(codes.Internal, "grpc: error unmarshalling request: %v", err)
	}
	return nil
}

// receive reads the next message, and reserves its memory in share. A stream may be silent for ever
// between its messages, but the only request of a call must come in time.
func (c *Call) receive(share *budget.QueuedShare) (mem.BufferSlice, error) {
	config := &c.conn.server.config
	var late *time.Timer
	if !c.Route.Streams {
		late = time.AfterFunc(config.BodyGrace, c.abortLate)
		defer late.Stop()
	}
	if err := c.wire.ReadMessageHeader(c.prefix[:]); err != nil {
		return nil, c.explainRead(err, c.Route.Streams)
	}
	size, limit := int(binary.BigEndian.Uint32(c.prefix[1:])), config.Limits.MaxRequestBytes+RequestSlack
	if size > limit {
		return nil, status.Errorf(codes.ResourceExhausted, "grpc: received message larger than max (%d vs. %d)", size, limit)
	}
	isOnly := !c.Route.Streams
	if isOnly {
		if err := c.countRequest(size); err != nil {
			return nil, err
		}
	}
	if mustWait := isOnly && c.conn.unsent.Overdrawn(); mustWait || size > smallRequest {
		if late != nil {
			late.Stop()
		}
		if err := c.awaitMemoryFor(share, size); err != nil {
			return nil, err
		}
		defer time.AfterFunc(config.BodyGrace+time.Duration(size/minRate)*time.Second, c.abortLate).Stop()
	}
	data, err := c.wire.Read(size)
	if err != nil {
		return nil, c.explainRead(err, false)
	}
	if c.prefix[0] == 0 {
		return data, nil
	}
	defer data.Free()
	return c.decompress(data, share, limit)
}

func (c *Call) abortLate() { c.Abort(errTooSlow) }

// explainRead returns the error of a read as RecvMsg reports it.
func (c *Call) explainRead(err error, mayEnd bool) error {
	switch {
	case c.ctx.Err() != nil:
		return status.FromContextError(c.ctx.Err()).Err()
	case mayEnd && errors.Is(err, io.EOF):
		return io.EOF
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errNoRequest
	}
	return status.Convert(err).Err()
}

func (s *Server) newShare() budget.QueuedShare { return s.requests.Share(s.config.Memory) }

// countRequest counts what a call holds of its only request outside the budget: a small one and its copy in a
// proposal, or the window of a large one that waits.
func (c *Call) countRequest(size int) error {
	if size <= tinyRequest {
		return nil
	}
	bytes := min(2*size, streamWindow)
	if rejected := c.conn.server.config.Limiter.Hold(c.conn.remote, bytes); rejected != nil {
		return rejected
	}
	c.received += bytes
	return nil
}

// releaseRequest returns the memory of the call's only request.
func (c *Call) releaseRequest() {
	c.share.Close()
	if c.received > 0 {
		c.conn.server.config.Limiter.Release(c.conn.remote, c.received)
	}
}

// awaitMemoryFor waits until a message of size bytes may be read. The only request of a call first waits for its client
// to read earlier responses.
func (c *Call) awaitMemoryFor(share *budget.QueuedShare, size int) error {
	if !c.Route.Streams {
		if err := c.AwaitMemory(); err != nil {
			return err
		}
	}
	if size <= smallRequest {
		return nil
	}
	return c.reserve(share, size)
}

// reserve waits for the memory of a request of size bytes, which exists twice while it is decoded.
func (c *Call) reserve(share *budget.QueuedShare, size int) error {
	if !share.Admit(c.ctx, 2*size) {
		return errNoMemory
	}
	return nil
}

// decompress returns the plain form of a message, of at most limit bytes.
func (c *Call) decompress(data mem.BufferSlice, share *budget.QueuedShare, limit int) (mem.BufferSlice, error) {
	compressor := encoding.GetCompressor(c.wire.RecvCompress())
	if compressor == nil || c.prefix[0] != 1 {
		return nil, status.Error(codes.Internal, "the message is marked as compressed, but the call names no grpc-encoding")
	}
	compressed := data.Reader()
	defer compressed.Close()
	r, err := compressor.Decompress(compressed)
	var plain []byte
	if err == nil {
		plain, err = io.ReadAll(io.LimitReader(r, smallRequest+1))
	}
	if err == nil && len(plain) > smallRequest { // its size is known only at its end
		share.Close() // holding memory while waiting for more could block all calls
		if err := c.reserve(share, limit); err != nil {
			return nil, err
		}
		plain, err = io.ReadAll(io.MultiReader(bytes.NewReader(plain), io.LimitReader(r, int64(limit+1-len(plain)))))
		share.Shrink(2 * len(plain))
	}
	switch {
	case err != nil:
		return nil, status.Errorf(codes.Internal, "grpc: failed to decompress the message: %v", err)
	case len(plain) > limit:
		return nil, status.Errorf(codes.ResourceExhausted, "grpc: received message after decompression larger than max %d", limit)
	}
	return mem.BufferSlice{mem.SliceBuffer(plain)}, nil
}
