package longpoll_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// A disconnect frees the watcher and the connection, whatever the client has sent after its request
// and however it disconnects.
func TestClientLeaves(t *testing.T) {
	said := map[string]string{
		"nothing":           "",
		"one byte":          "x",
		"a request":         get("/x"),
		"a watch":           get("/a?wait=true"),
		"half a request":    "PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nab",
		"more than we take": strings.Repeat("x", 1<<20),
	}
	leave := map[string]func(*net.TCPConn){
		"close":      func(c *net.TCPConn) { _ = c.Close() },
		"half-close": func(c *net.TCPConn) { _ = c.CloseWrite() },
		"reset":      func(c *net.TCPConn) { _ = c.SetLinger(0); _ = c.Close() },
	}
	for _, by := range transports {
		t.Run(string(by), func(t *testing.T) {
			s := newFixture(t, longpoll.Config{}, by)
			for what, text := range said {
				for how, leave := range leave {
					c := s.dial(t)
					c.send(get("/a?wait=true"))
					c.expect(chunkedHead)
					s.awaitWatchers(t, 1)
					_, _ = c.Write([]byte(text)) // fails if the server has closed the connection
					leave(c.tcp)
					poll.Until(t, fmt.Sprintf("nobody is there after %s and a %s", what, how), func() bool {
						return s.hub.Watchers() == 0 && s.pool.Connections() == 0
					})
				}
			}
		})
	}
}

// Requests that arrive in pieces during a watch are served after it, in order.
func TestPipelinedRequestInPieces(t *testing.T) {
	for _, by := range transports {
		t.Run(string(by), func(t *testing.T) {
			s := newFixture(t, longpoll.Config{}, by)
			c := s.dial(t)
			c.send(get("/a?wait=true"))
			c.expect(chunkedHead)
			for _, piece := range strings.SplitAfter("PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbody"+get("/a?wait=true"), "\n") {
				c.send(piece)
			}
			s.awaitWatchers(t, 1)
			s.set("/a", "v")
			c.expect(chunk("4 v\n") + lastChunk + echoResponse("PUT", "/x", "body") + chunkedHead)
			s.awaitWatchers(t, 1)
			s.set("/a", "v")
			c.expect(chunk("5 v\n") + lastChunk)
		})
	}
}
