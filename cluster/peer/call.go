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

// call is a request to another member, with its answer. Whoever gets it closes the connection.
type call struct {
	conn net.Conn
	resp *http.Response
	s    statement // what the answer's proofs are about
}

// call connects to a URL and asks for something there, showing who this member is. to is the member meant, 0 if
// any will do.
func (t *Transport) call(ctx context.Context, raw string, to uint64, method, request string, h http.Header) (*call, error) {
	u, err := url.Parse(raw)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	conn, err := t.cfg.Dialer.dial(ctx, u)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	c := &call{conn: conn, s: statement{cluster: t.cfg.Cluster, from: t.cfg.Self, to: to, request: request}}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err = t.ask(c, method, u.Host, h)
	if !stop() {
		err = context.Cause(ctx)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("peer: %s: %w", raw, err)
	}
	return c, nil
}

// ask sends the request, gets the other side's nonce for an answer, and sends it again with the proofs.
func (t *Transport) ask(c *call, method, host string, h http.Header) error {
	h.Set("Upgrade", raftProtocol)
	h.Set(headerCluster, Target(t.cfg.Cluster))
	h.Set(headerFrom, Target(t.cfg.Self))
	h.Set(headerTo, Target(c.s.to))
	r := bufio.NewReader(c.conn)
	if err := c.exchange(r, method, host, h); err != nil || c.resp.StatusCode != http.StatusUnauthorized {
		return err // a refusal, which the caller looks at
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
	c.s.nonces = mine + theirs
	c.s.sign(h, t.cfg.Origin, t.instance(c.s.to))
	err = c.exchange(r, method, host, h)
	c.s.answer = true
	return err
}

// exchange sends the request once and reads the head of the answer.
func (c *call) exchange(r *bufio.Reader, method, host string, h http.Header) error {
	if err := c.conn.SetDeadline(time.Now().Add(dialTimeout)); err != nil {
		return err
	}
	req, err := http.NewRequest(method, "http://"+host+c.s.request, nil)
	if err != nil {
		return err
	}
	req.Header = h
	if err := req.Write(c.conn); err != nil {
		return err
	}
	c.resp, err = http.ReadResponse(r, req) //nolint:bodyclose // whoever makes the call closes it
	return err
}
