package grpcserver

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
)

// wire is what a Call needs of grpc-go's transport stream, beyond the methods that grpc-go promises
// (docs/internals/libraries.md §7). It also needs Write, whose signature cannot be written here.
type wire interface {
	grpc.ServerTransportStream
	ReadMessageHeader(prefix []byte) error
	Read(n int) (mem.BufferSlice, error)
	RecvCompress() string
	WriteStatus(*status.Status) error
}

// isWire reports whether stream is a wire, and has the method Write as writePart calls it.
func isWire(stream any) bool {
	if _, ok := stream.(wire); !ok {
		return false
	}
	write := reflect.ValueOf(stream).MethodByName("Write")
	if !write.IsValid() || write.Type().NumIn() != 3 {
		return false
	}
	in := []reflect.Type{reflect.TypeFor[[]byte](), reflect.TypeFor[mem.BufferSlice](), write.Type().In(2)}
	return in[2].Kind() == reflect.Pointer && write.Type() == reflect.FuncOf(in, []reflect.Type{reflect.TypeFor[error]()}, false)
}

// hasWire reports whether the streams of grpc-go are wires. Only a call shows their type, so it makes one in memory.
var hasWire = sync.OnceValue(func() (ok bool) {
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		ok = isWire(grpc.ServerTransportStreamFromContext(stream.Context()))
		return nil
	}))
	defer server.Stop()
	r := httptest.NewRequest(http.MethodPost, "/service/method", http.NoBody)
	r.ProtoMajor, r.Header = 2, http.Header{"Content-Type": {"application/grpc"}}
	server.ServeHTTP(httptest.NewRecorder(), r)
	return ok
})
