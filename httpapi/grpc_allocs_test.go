//go:build !race

package httpapi_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// TestAllocationsOfACall is TestAllocationsOfAMember for gRPC. Its client writes frames by hand, and so
// allocates nothing. Most of what is counted is grpc-go's.
func TestAllocationsOfACall(t *testing.T) {
	const limit = 75
	address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
	c := apitest.DialGRPC(t, address)
	apitest.ExpectStatus(t, "put", c.PutKey(64), "OK")
	message, _ := proto.Marshal(&pb.RangeRequest{Key: c.Key(), Serializable: true})
	message = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)

	conn := dialHTTP2(t, address, prefaceAndSettings)
	in, framer := bufio.NewReader(conn), http2.NewFramer(conn, nil)
	var head bytes.Buffer
	var frame [9]byte
	encoder, stream, err := hpack.NewEncoder(&head), uint32(1), framer.WriteWindowUpdate(0, 1<<30)
	got := leastCost(func() {}, func() {
		head.Reset()
		for _, f := range [...][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", pb.KV_Range_FullMethodName},
			{":authority", "a"}, {"content-type", "application/grpc"}} {
			_ = encoder.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]})
		}
		err = errors.Join(err, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: head.Bytes(), EndHeaders: true}),
			framer.WriteData(stream, true, message))
		stream += 2
		for ended, answered := false, false; !ended && err == nil; {
			if _, err = io.ReadFull(in, frame[:]); err == nil {
				_, err = in.Discard(int(binary.BigEndian.Uint16(frame[1:])))
			}
			kind, flags := http2.FrameType(frame[3]), http2.Flags(frame[4])
			answered = answered || kind == http2.FrameData
			if ended = kind == http2.FrameHeaders && flags.Has(http2.FlagHeadersEndStream); ended && !answered {
				err = errors.New("the call has no response")
			}
		}
	}).objects
	if t.Logf("a serializable get: %d objects", got); err != nil || got > limit {
		t.Errorf("a serializable get allocates %d objects, want at most %d; %v", got, limit, err)
	}
}
