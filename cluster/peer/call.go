package peer

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// call is an authenticated request to another member, with its response. The caller closes conn.
type call struct {
	conn       net.Conn
	resp       *http.Response
	transcript transcript // covered by the proofs in the response
}

// call connects to a URL and sends an authenticated request. to is the member expected there, or 0
// for any member.
func (t *Transport) call(ctx context.Context, raw string, to uint64, method, request string, h http.Header) (*call, error) {
	u, err := url.Parse(raw)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	conn, err := t.cfg.Dialer.dial(ctx, u)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	c := &call{conn: conn, transcript: transcript{cluster: t.cfg.Cluster, from: t.cfg.Self, to: to, request: request}}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err = t.handshake(c, method, hostOf(u), h)
	if !stop() {
		err = context.Cause(ctx)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("peer: %s: %w", raw, err)
	}
	return c, nil
}

// handshake sends the request, receives the server's nonce, and sends the request again with the
// proofs.
func (t *Transport) handshake(c *call, method, host string, h http.Header) error {
	h.Set("Upgrade", raftProtocol)
	h.Set(headerCluster, Target(t.cfg.Cluster))
	h.Set(headerFrom, Target(t.cfg.Self))
	h.Set(headerTo, Target(c.transcript.to))
	t.describeSelf(h)
	r := bufio.NewReader(c.conn)
	if err := c.exchange(r, method, host, h); err != nil || c.resp.StatusCode != http.StatusUnauthorized {
		return err // without an error, the caller finds the rejection in c.resp
	}
	theirs, err := nonceOf(c.resp.Header)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, io.LimitReader(c.resp.Body, maxRequest))
	if c.resp.Body.Close(); err != nil {
		return err
	}
	mine := newNonce()
	h.Set(headerNonce, mine)
	c.transcript.nonces = mine + theirs
	c.transcript.sign(h, t.cfg.Origin, t.instance(c.transcript.to))
	err = c.exchange(r, method, host, h)
	c.transcript.response = true
	return err
}

// exchange sends the request once and reads the response header.
func (c *call) exchange(r *bufio.Reader, method, host string, h http.Header) error {
	if err := c.conn.SetDeadline(time.Now().Add(responseTimeout(c.transcript.request))); err != nil {
		return err
	}
	req, err := http.NewRequest(method, "http://"+host+c.transcript.request, nil)
	if err != nil {
		return err
	}
	req.Header = h
	if err := req.Write(c.conn); err != nil {
		return err
	}
	c.resp, err = http.ReadResponse(r, req) //nolint:bodyclose // the caller of call closes it
	return err
}
