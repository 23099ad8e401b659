package v3json

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"strings"

	"golang.org/x/net/websocket"

	"github.com/witan-kv/witan/httpapi/internal/v3http"
)

// bearer is the subprotocol by which a browser, which cannot set headers, gives a token to etcd:
// "Sec-WebSocket-Protocol: Bearer, TOKEN".
const bearer = "Bearer"

// serveWebSocket serves a call whose requests and responses are the messages of a WebSocket.
func (s *Server) serveWebSocket(w http.ResponseWriter, r *http.Request, m *method) error {
	token, hasToken := strings.CutPrefix(r.Header.Get("Sec-Websocket-Protocol"), bearer+",")
	if hasToken {
		r.Header.Set("Authorization", strings.TrimSpace(token))
	}
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	defer cancel()
	conn, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	// net/http no longer knows the connection, so it does not close it when the server gives up.
	defer context.AfterFunc(r.Context(), func() { _ = conn.Close() })()
	websocket.Server{
		Handshake: func(c *websocket.Config, _ *http.Request) error { // serve has checked the origin
			if c.Protocol = nil; hasToken {
				c.Protocol = []string{bearer}
			}
			return nil
		},
		Handler: func(ws *websocket.Conn) {
			defer ws.Close()
			s.run(ctx, cancel, m, socket{ws, cancel})
		},
	}.ServeHTTP(hijacked{w, conn, buffers}, r)
	return nil
}

// hijacked gives a connection to package websocket, which does not look through a wrapped ResponseWriter.
type hijacked struct {
	http.ResponseWriter
	conn    net.Conn
	buffers *bufio.ReadWriter
}

func (h hijacked) Hijack() (net.Conn, *bufio.ReadWriter, error) { return h.conn, h.buffers, nil }

// socket is the transport over a WebSocket.
type socket struct {
	ws     *websocket.Conn
	cancel context.CancelFunc
}

// Read ends the call when the client closes: a WebSocket cannot be closed by half.
func (t socket) Read(p []byte) (int, error) {
	n, err := t.ws.Read(p)
	if err != nil {
		t.cancel()
	}
	return n, err
}

func (t socket) interrupt() { _ = t.ws.SetReadDeadline(longAgo) } // fails only if the read does

func (t socket) send(_ int, line []byte) error {
	_, err := t.ws.Write(line[:len(line)-1])
	return err
}
