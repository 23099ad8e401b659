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

	"github.com/witan-kv/witan/httpapi/internal/clientconn"
)

var errNotRead = status.Error(codes.Unavailable, "the client has not read the response in time")

// rangeWriter is the v3kv.RangeWriter of a call. Protocol buffers that are joined merge into one, so
// each part is a RangeResponse, and only the first has the prefix of a message.
type rangeWriter Call

func (w *rangeWriter) Begin(rest *pb.RangeResponse, kvBytes int) error {
	size := proto.Size(rest) + kvBytes
	if size > math.MaxInt32 {
		return status.Errorf(codes.ResourceExhausted, "grpc: trying to send message larger than max (%d vs. %d); read the range in pages, or with RangeStream", size, math.MaxInt32)
	}
	return w.write(binary.BigEndian.AppendUint32([]byte{0}, uint32(size)), rest)
}

func (w *rangeWriter) Keys(kvs []*mvccpb.KeyValue) error {
	return w.write(nil, &pb.RangeResponse{Kvs: kvs})
}

func (w *rangeWriter) write(prefix []byte, part *pb.RangeResponse) error {
	c := (*Call)(w)
	data, err := c.encode(part)
	if err != nil {
		return err
	}
	defer data.Free()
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
	}
	return nil
}
