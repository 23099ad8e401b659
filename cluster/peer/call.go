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
	reader     *bufio.Reader  // of conn
	host       string         // for the Host header
	resp       *http.Response // the latest
	challenge  string         // the server's nonce, or "" if it has sent none
	transcript transcript     // covered by the proofs in the response
}

// search sends an authenticated request to the known addresses of a URL, until check has found the member. to is the
// member expected there, or 0 for any member. The results of check are those of lastaddr.Verify.
func (t *Transport) search(ctx context.Context, raw string, to uint64, method, request string, h http.Header, check func(*call) (bool, error)) (*call, error) {
	u, err := url.Parse(raw)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	var c *call
	err = t.cfg.Dialer.search(ctx, u, func(conn net.Conn) (found bool, err error) {
		c = &call{
			conn: conn, reader: bufio.NewReader(conn), host: hostOf(u),
			transcript: transcript{cluster: t.cfg.Cluster, from: t.cfg.Self, to: to, request: request},
		}
		stop := context.AfterFunc(ctx, func() { conn.Close() })
		err = markStalled(t.handshake(c, method, h))
		if err == nil {
			found, err = check(c)
		}
		if !stop() {
			err = context.Cause(ctx)
		}
		if err != nil {
			conn.Close()
			return found, fmt.Errorf("%s: %w", raw, err)
		}
		return found, nil
	})
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	return c, nil
}

// handshake sends the request, receives the server's nonce, and sends the request again with the
// proofs.
func (t *Transport) handshake(c *call, method string, h http.Header) error {
	h.Del(headerOwn) // left from an attempt at another address
	h.Del(headerOther)
	h.Set(headerLocalIP, ipOf(c.conn.LocalAddr()))
	h.Set("Upgrade", raftProtocol)
	h.Set(headerCluster, Target(t.cfg.Cluster))
	h.Set(headerFrom, Target(t.cfg.Self))
	h.Set(headerTo, Target(c.transcript.to))
	t.describeSelf(h)
	if err := c.exchange(method, c.transcript.request, h); err != nil || c.resp.StatusCode != http.StatusUnauthorized {
		return err // without an error, the caller finds the rejection in c.resp
	}
	theirs, err := nonceOf(c.resp.Header)
	if err != nil {
		return err
	}
	c.challenge = theirs
	h.Set(headerChallenge, theirs)
	mine := newNonce()
	h.Set(headerNonce, mine)
	c.transcript.nonces = mine + theirs
	c.transcript.sign(h, t.cfg.Origin, t.instance(c.transcript.to))
	err = c.exchange(method, c.transcript.request, h)
	c.transcript.response = true
	return err
}

// exchange discards the rest of the previous response, sends a request, and reads the response header.
func (c *call) exchange(method, request string, h http.Header) error {
	if c.resp != nil {
		if _, err := io.Copy(io.Discard, io.LimitReader(c.resp.Body, maxRequest)); err != nil {
			return err
		}
	}
	if err := c.conn.SetDeadline(time.Now().Add(responseTimeout(request))); err != nil {
		return err
	}
	req, err := http.NewRequest(method, "http://"+c.host+request, nil)
	if err != nil {
		return err
	}
	req.Header = h
	if err := req.Write(c.conn); err != nil {
		return err
	}
	c.resp, err = http.ReadResponse(c.reader, req) //nolint:bodyclose // the caller of call closes it
	return err
}
