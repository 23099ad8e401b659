package grpcserver

import (
	"encoding/binary"
	"math"
	"reflect"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/store/v3kv"
)

var errNotRead = status.Error(codes.Unavailable, "the client has not read the response in time")

// rangeWriter is the v3kv.RangeWriter of a call.
type rangeWriter Call

func (w *rangeWriter) Begin(rest *pb.RangeResponse, kvBytes int) error {
	return (*Call)(w).beginMessage(rest, kvBytes, "read the range in pages, or with RangeStream")
}

func (w *rangeWriter) Keys(kvs []*mvccpb.KeyValue) error {
	return (*Call)(w).encodePart(nil, &pb.RangeResponse{Kvs: kvs})
}

// sendLarge sends the response for a large revision while it reads the events.
func (c *Call) sendLarge(r *v3kv.Response) error {
	if err := c.beginMessage(r.Rest, r.EventBytes, "watch with fragment, or without prev_kv"); err != nil {
		return err
	}
	return r.EachPart(func(part []*mvccpb.Event) error { return c.encodePart(nil, &pb.WatchResponse{Events: part}) })
}

// beginMessage sends the first part of a message, which more bytes will follow. Protocol buffers that are joined
// merge into one, so each part has the type of the message. advice is for a message that is too large for gRPC.
func (c *Call) beginMessage(first proto.Message, more int, advice string) error {
	size := proto.Size(first) + more
	if size > math.MaxInt32 {
		return status.Errorf(codes.ResourceExhausted, "grpc: trying to send message larger than max (%d vs. %d); %s", size, math.MaxInt32, advice)
	}
	return c.encodePart(binary.BigEndian.AppendUint32([]byte{0}, uint32(size)), first)
}

func (c *Call) encodePart(prefix []byte, part proto.Message) error {
	data, err := c.encode(part)
	if err != nil {
		return err
	}
	defer c.free(data)
	return c.writePart(prefix, data)
}

// writePart queues a part of a message, and waits while earlier ones are unsent. SendMsg would make it a message
// of its own. The transport stream's Write does not, but has an argument whose type is internal to grpc-go.
func (c *Call) writePart(prefix []byte, data mem.Buffer) error {
	c.sent.Add(int64(len(prefix) + data.Len()))
	unread := func() { c.Abort(errNotRead) }
	write := reflect.ValueOf(c.wire).MethodByName("Write")
	options := reflect.New(write.Type().In(2).Elem())
	for at := 0; at < data.Len() || prefix != nil; at, prefix = at+clientconn.PieceBytes, nil {
		piece := data.Slice(at, min(at+clientconn.PieceBytes, data.Len()))
		stop := c.IfUnread(unread)
		err, _ := write.Call([]reflect.Value{reflect.ValueOf(prefix), reflect.ValueOf(mem.BufferSlice{piece}), options})[0].Interface().(error)
		stop()
		piece.Free()
		if err != nil { // the stream or its connection has ended
			return status.Error(codes.Canceled, err.Error())
		}
		c.writeOffIfReset()
	}
	return nil
}
