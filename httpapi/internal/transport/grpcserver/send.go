package grpcserver

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store/v3kv"
)

// Message is an encoded message.
type Message struct{ Data mem.BufferSlice }

// Codec is the codec of gRPC for a *Message. A Call encodes and decodes by itself, because a codec does
// not know which connection a message is for.
type Codec struct{}

// Name implements encoding.CodecV2.
func (Codec) Name() string { return "proto" }

// Marshal implements encoding.CodecV2. The caller of SendMsg keeps its reference to the data.
func (Codec) Marshal(v any) (mem.BufferSlice, error) {
	data := v.(*Message).Data
	data.Ref()
	return data, nil
}

// Unmarshal implements encoding.CodecV2. The caller of RecvMsg must free the data.
func (Codec) Unmarshal(data mem.BufferSlice, v any) error {
	data.Ref()
	v.(*Message).Data = data
	return nil
}

// SendMsg implements grpc.ServerStream. m is a proto.Message, a *Message or a *v3kv.Response, and is not
// used after SendMsg returns.
func (c *Call) SendMsg(m any) error {
	// The chain has looked before the first message of a call.
	if c.sent.Load() > 0 {
		if err := c.AwaitMemory(); err != nil {
			return err
		}
	}
	if c.Route.Backup { // not earlier: the caller has been checked now
		c.conn.turns.Backup.Store(true)
	}
	if large, ok := m.(*v3kv.Response); ok {
		return c.sendLarge(large)
	}
	data, err := c.encode(m)
	if err != nil {
		return err
	}
	defer c.free(data)
	c.sent.Add(int64(len(c.prefix) + data.Len()))
	c.out.Data = mem.BufferSlice{data} // grpc-go keeps the slice until it is written
	if err := c.ServerStream.SendMsg(&c.out); err != nil {
		return err
	}
	c.writeOffIfReset()
	return nil
}

// writeOffIfReset is called when grpc-go has accepted bytes of the sender's buffer. If a reset has overtaken them, it drops
// them without returning the buffer (docs/internals/libraries.md §7). Abort ends the context too, but its status queues
// behind the bytes, which therefore still take memory.
func (c *Call) writeOffIfReset() {
	isReset := c.ServerStream.Context().Err() != nil && c.aborted.Load() == nil
	if isReset && c.sending != nil {
		c.conn.unsent.writeOff(c.sending)
	}
}

// AwaitMemory waits while the budget is exhausted and the client has much to read already. That ends
// soon: a connection that stays stalled is closed.
func (c *Call) AwaitMemory() error {
	if unsent := &c.conn.unsent; unsent.Overdrawn() {
		return status.FromContextError(await(c.ctx, func() bool { return !unsent.Overdrawn() })).Err()
	}
	return nil
}

// IfUnread is called before a send of at most clientconn.PieceBytes, and stop after it. In between it calls unread
// if the client does not read the call's responses.
func (c *Call) IfUnread(unread func()) (stop func()) {
	return c.conn.turns.Begin(c.conn.server.config.Limits.WriteTimeout, unread).End
}

// encode returns the wire form of m, or a gRPC status.
func (c *Call) encode(m any) (mem.Buffer, error) {
	if raw, ok := m.(*Message); ok {
		buffer, b, err := c.buffer(raw.Data.Len())
		if err != nil {
			return nil, err
		}
		raw.Data.CopyTo(b)
		return buffer, nil
	}
	if r, ok := m.(*pb.WatchResponse); ok && carriesEvents(r) {
		buffer, b, err := c.buffer(eventsSize(r))
		if err != nil {
			return nil, err
		}
		appendEvents(b[:0], r)
		return buffer, nil
	}
	message := m.(proto.Message)
	buffer, b, err := c.buffer(proto.Size(message))
	if err != nil {
		return nil, err
	}
	if _, err := (proto.MarshalOptions{UseCachedSize: true}).MarshalAppend(b[:0], message); err != nil {
		c.free(buffer)
		return nil, status.Errorf(codes.Internal, "grpc: error while marshaling: %v", err)
	}
	return buffer, nil
}

// buffer returns a buffer for a message of size bytes, and those bytes. It counts for the connection, unless
// it is a short one of a call that stays open: grpc-go queues only 64 KiB for each of those. A large one
// of such a call waits for its turn, and fails with a gRPC status if the call ends first.
func (c *Call) buffer(size int) (mem.Buffer, []byte, error) {
	pool, err := c.poolFor(size)
	if err != nil {
		return nil, nil, err
	}
	if size < minBuffer && c.Route.Streams {
		b := make([]byte, size)
		return mem.SliceBuffer(b), b, nil
	}
	c.sending = pool.Get(size)
	return mem.NewBuffer(c.sending, pool), *c.sending, nil
}

// free drops the sender's reference to the result of buffer.
func (c *Call) free(buffer mem.Buffer) {
	c.sending = nil
	buffer.Free()
}
