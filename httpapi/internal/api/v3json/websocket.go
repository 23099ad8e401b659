package v3json

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/gorilla/websocket"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
)

// bearer is the subprotocol by which a browser, which cannot set headers, gives a token to etcd:
// "Sec-WebSocket-Protocol: Bearer, TOKEN".
const bearer = "Bearer"

// upgrader accepts every origin, because serve has checked it.
var upgrader = websocket.Upgrader{CheckOrigin: func(*http.Request) bool { return true }}

// serveWebSocket serves a call whose requests and responses are the messages of a WebSocket.
func (s *Server) serveWebSocket(w http.ResponseWriter, r *http.Request, m *method) error {
	var accepted http.Header
	if token, ok := strings.CutPrefix(r.Header.Get("Sec-Websocket-Protocol"), bearer+","); ok {
		r.Header.Set("Authorization", strings.TrimSpace(token))
		accepted = http.Header{"Sec-Websocket-Protocol": {bearer}}
	}
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	defer cancel()
	ws, err := upgrader.Upgrade(hijacker{w}, r, accepted)
	if err != nil {
		return nil // Upgrade has responded
	}
	defer ws.Close()
	// net/http no longer knows the connection, so it does not close it when the server gives up.
	defer context.AfterFunc(r.Context(), func() { _ = ws.Close() })()
	// Control frames have no deadline of their own, so the connection's write timeout holds. The reply to
	// the client's close frame waits until the call has sent its last message.
	ws.SetPingHandler(func(data string) error { return ws.WriteControl(websocket.PongMessage, []byte(data), time.Time{}) })
	ws.SetCloseHandler(func(int, string) error { return nil })
	s.run(ctx, cancel, w, m, socket{ws, websocket.JoinMessages(ws, ""), cancel})
	_ = ws.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Time{}) // the client may be gone
	return nil
}

// hijacker gives the connection to package websocket, which does not look through a wrapped ResponseWriter.
type hijacker struct{ http.ResponseWriter }

func (h hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(h.ResponseWriter).Hijack()
}

// socket is the transport over a WebSocket.
type socket struct {
	ws       *websocket.Conn
	requests io.Reader // all messages as one text, whose limits the stream enforces
	cancel   context.CancelFunc
}

// Read ends the call when the client closes: a WebSocket cannot be closed by half.
func (t socket) Read(p []byte) (int, error) {
	n, err := t.requests.Read(p)
	if err != nil {
		t.cancel()
	}
	if _, closed := errors.AsType[*websocket.CloseError](err); closed {
		err = io.EOF
	}
	return n, err
}

func (t socket) interrupt() { _ = t.ws.NetConn().SetReadDeadline(longAgo) } // fails only if the read does

func (t socket) send(_ int, line []byte) error {
	return t.ws.WriteMessage(websocket.TextMessage, line[:len(line)-1])
}

func (t socket) sendInParts(write func(io.Writer) error) error {
	w, err := t.ws.NextWriter(websocket.TextMessage)
	if err != nil {
		return errStreamEnded
	}
	if err := write(w); err != nil {
		return err // w stays open, so the client never takes the message for complete
	}
	if w.Close() != nil {
		return errStreamEnded
	}
	return nil
}
