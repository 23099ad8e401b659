package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// httpClient has an HTTP/1 connection of its own. Unlike http.Client, it can connect before its first request, and it
// never hides a broken connection by repeating a request.
type httpClient struct {
	address string
	dialer  net.Dialer
	conn    net.Conn // nil if the next request must connect
	reader  *bufio.Reader
}

// statusError is a response with a status of 300 or above.
type statusError struct {
	code int
	body []byte
}

func (e statusError) Error() string { return fmt.Sprintf("%d %s", e.code, bytes.TrimSpace(e.body)) }

func newHTTPClient(server *procs.Member) *httpClient {
	return &httpClient{address: procs.Address(server.Client)}
}

// newBystander returns a client on another loopback address than the crowd's, because a server limits each address.
func newBystander(server *procs.Member) *httpClient {
	c := newHTTPClient(server)
	c.dialer.LocalAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}
	return c
}

// dialHTTP connects n clients, one after the other. Otherwise, the kernel's queue of new connections would overflow,
// and spread their requests over many seconds.
func dialHTTP(ctx context.Context, server *procs.Member, n int) ([]*httpClient, error) {
	clients := make([]*httpClient, n)
	for i := range clients {
		clients[i] = newHTTPClient(server)
		if i%2 == 1 {
			// Linux prefers even ports for connect and odd ones for bind, and either becomes very slow when its half is used up.
			clients[i].dialer.LocalAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
		}
		if err := clients[i].connect(ctx); err != nil {
			return nil, fmt.Errorf("connection %d: %w", i+1, err)
		}
	}
	return clients, nil
}

// connect opens a connection, which is closed when ctx ends.
func (c *httpClient) connect(ctx context.Context) error {
	conn, err := c.dialer.DialContext(ctx, "tcp", c.address)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	c.conn, c.reader = conn, bufio.NewReader(conn)
	return conn.(*net.TCPConn).SetLinger(0) // in TIME_WAIT, a crowd would keep the ports that the next one needs
}

// get copies the body of a successful response to into.
func (c *httpClient) get(ctx context.Context, path string, into io.Writer) error {
	return c.do(ctx, http.MethodGet, path, nil, into)
}

// send discards the body of a successful response.
func (c *httpClient) send(ctx context.Context, method, path string, body []byte) error {
	return c.do(ctx, method, path, body, io.Discard)
}

func (c *httpClient) do(ctx context.Context, method, path string, body []byte, into io.Writer) error {
	if c.conn == nil {
		if err := c.connect(ctx); err != nil {
			return err
		}
	}
	head := fmt.Appendf(nil, "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n",
		method, path, c.address, len(body))
	request := net.Buffers{head, body}
	_, writeErr := request.WriteTo(c.conn) // a server may refuse a request before it has read it, so look for a response anyway
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return cmp.Or(ctx.Err(), writeErr, err)
	}
	defer response.Body.Close()
	if response.Close {
		defer c.disconnect()
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return errorOf(response)
	}
	if _, err := io.Copy(into, response.Body); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return nil
}

func (c *httpClient) disconnect() {
	_ = c.conn.Close()
	c.conn = nil
}

func errorOf(response *http.Response) error {
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	err = statusError{response.StatusCode, body}
	if response.StatusCode == http.StatusServiceUnavailable || response.StatusCode == http.StatusTooManyRequests {
		return refusedError{err}
	}
	return err
}
