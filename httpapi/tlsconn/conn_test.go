package tlsconn_test

import (
	"bytes"
	"crypto/rand"
	"io"
	"testing"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func TestTryWriteLosesAndRepeatsNothing(t *testing.T) {
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	_, l := listen(t, mutual(ca, cert), false)
	client := dialTLS(t, l, ca.ClientConfig(cert))
	check(t, client.Handshake())
	server, err := l.Accept()
	check(t, err)

	var sent, rest []byte
	for piece := make([]byte, 50_000); len(rest) == 0; { // until the socket is full
		_, _ = rand.Read(piece)
		n, err := server.(*tlsconn.Conn).TryWrite(piece)
		check(t, err)
		sent, rest = append(sent, piece...), piece[n:]
	}
	go func() {
		_, _ = server.Write(rest)
		_ = server.Close()
	}()
	if got, err := io.ReadAll(client); !bytes.Equal(got, sent) {
		t.Errorf("got %d bytes that differ from the %d sent; error %v", len(got), len(sent), err)
	}
}
