package rawsocket

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"
)

func TestWrapCarriesMoreThanTheSocketBuffers(t *testing.T) {
	near, far := connect(t)
	want := make([]byte, 16<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	sent := make(chan error, 1)
	go func() {
		sender := Wrap(near)
		_, err := sender.Write(want)
		sent <- errors.Join(err, sender.Close())
	}()
	got, err := io.ReadAll(Wrap(far))
	if err := errors.Join(err, <-sent); err != nil || !bytes.Equal(got, want) {
		t.Errorf("received %d of %d bytes, or different ones: %v", len(got), len(want), err)
	}
}

func TestWrapDoesNotBypassALayerAboveTheSocket(t *testing.T) {
	near, _ := connect(t)
	var layered net.Conn = struct{ *net.TCPConn }{near}
	if Wrap(layered) != layered {
		t.Error("the connection was wrapped")
	}
}
