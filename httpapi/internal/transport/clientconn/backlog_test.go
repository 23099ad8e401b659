package clientconn

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// After a pause, a request waits until the reader has come to its cancellation. Otherwise it does not wait.
func TestBacklogHoldsRequestsAfterAPause(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := io.WriteString(client, "..x"); err != nil { // x cancels
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		b := (&Pauses{start: time.Now()}).NewBacklog(server) // without beats, all time that passes is a pause
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		frame := make([]byte, 1)
		_, _ = b.Read(frame)
		if begun := time.Now(); b.Await(ctx) != nil || time.Since(begun) != 0 {
			t.Error("a request has waited without a pause")
		}
		<-time.After(minPause)
		go func() {
			for frame[0] != 'x' {
				<-time.After(maxCatchUp / 10)
				_, _ = b.Read(frame)
			}
			cancel()
		}()
		if b.Await(ctx) == nil {
			t.Error("a canceled request was let through")
		}
		<-ctx.Done()
	})
}
