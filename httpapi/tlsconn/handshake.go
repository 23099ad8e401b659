package tlsconn

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"syscall"

	"github.com/witan-kv/witan/internal/util/tlserror"
)

// Client runs the handshake on an outgoing TCP connection to host, a name or an
// address without a port. It closes conn if that fails.
func (c *Credentials) Client(ctx context.Context, conn net.Conn, host string) (net.Conn, error) {
	return c.client(ctx, conn, host, nil)
}

// ClientHTTP2 is Client for a connection that will carry HTTP/2.
func (c *Credentials) ClientHTTP2(ctx context.Context, conn net.Conn, host string) (net.Conn, error) {
	return c.client(ctx, conn, host, []string{"h2"})
}

func (c *Credentials) client(ctx context.Context, conn net.Conn, host string, protocols []string) (net.Conn, error) {
	s, err := newSocket(conn)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	m := c.current.Load()
	config := c.clientConfig(m)
	config.ServerName, config.NextProtos = host, protocols
	ctx, cancel := context.WithTimeout(ctx, c.config.HandshakeTimeout)
	defer cancel()
	secure, err := c.handshake(ctx, tls.Client(s, config), s, m, m.explainAtClient)
	if err != nil {
		if failed, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && len(failed.UnverifiedCertificates) > 0 {
			c.lastServer.Store(&failed.UnverifiedCertificates)
		}
		_ = conn.Close()
		return nil, err
	}
	c.lastServer.Store(new(secure.ConnectionState().PeerCertificates))
	secure.dialed = m
	return secure, nil
}

// explainAtClient names the own certificate in the error of an outgoing connection.
func (m *material) explainAtClient(err error) error {
	return tlserror.AtClient(err, m.outgoing().leaf())
}

// server runs the handshake on an incoming connection. ctx limits only the lookup of names.
func (c *Credentials) server(ctx context.Context, s *socket) (*Conn, error) {
	m := c.current.Load()
	// The handshake needs no context, which would cost a goroutine: the listener closes the connection.
	return c.handshake(context.WithoutCancel(ctx), tls.Server(s, c.serverConfig(ctx, m, s.RemoteAddr())), s, m,
		func(err error) error { return tlserror.AtServer(err, m.server.leaf()) })
}

func (c *Credentials) handshake(ctx context.Context, conn *tls.Conn, s *socket, m *material, explain func(error) error) (*Conn, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		if err = explain(err); !isDisconnect(err) && ctx.Err() == nil {
			c.logFailure(err, s.RemoteAddr())
		}
		return nil, err
	}
	s.established = true
	secure := &Conn{Conn: conn, socket: s, owner: c}
	if err := c.track(secure, m); err != nil {
		return nil, err
	}
	return secure, nil
}

// rejection adds the certificate of the other side to err, unless that is nil.
func rejection(state tls.ConnectionState, err error) error {
	if err == nil {
		return nil
	}
	return &tlserror.RefusedError{Err: err, Cert: state.PeerCertificates[0]}
}

// isDisconnect reports whether a connection only ended, which says nothing about certificates.
func isDisconnect(err error) bool {
	return errors.Is(err, net.ErrClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(syscall.Errno))
}

// ClientConfig returns new settings for a connection to a member, from the files as they are now.
func (c *Credentials) ClientConfig() *tls.Config { return c.clientConfig(c.current.Load()) }

func (c *Credentials) clientConfig(m *material) *tls.Config {
	config := c.config.baseConfig()
	config.RootCAs = m.pool
	config.InsecureSkipVerify = c.config.Peers && c.config.AutoDir != "" //nolint:gosec // self-signed peers cannot be verified
	config.VerifyConnection = func(state tls.ConnectionState) error { return rejection(state, m.revoked.check(state)) }
	if c.config.Peers && c.config.trustsClusterKey() {
		config.InsecureSkipVerify, config.VerifyConnection = true, m.verifyMember //nolint:gosec // verifyMember checks the chain instead
	}
	if own := m.outgoing(); own != nil {
		// Sent even if the server asks for another CA, so that its log names the real fault.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own.Certificate, nil }
	}
	return config
}

// ServiceConfig is ClientConfig for a server outside the cluster. That is always
// verified, and the CAs of the system count too.
func (c *Credentials) ServiceConfig() *tls.Config {
	config := c.ClientConfig()
	config.InsecureSkipVerify = false
	if pool, err := x509.SystemCertPool(); err == nil {
		for _, ca := range c.current.Load().authorities {
			pool.AddCert(ca)
		}
		config.RootCAs = pool
	}
	return config
}

func (c *Config) baseConfig() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	config.MinVersion = max(config.MinVersion, c.MinVersion)
	config.MaxVersion, config.CipherSuites = c.MaxVersion, c.CipherSuites
	return config
}

// newServerConfig returns the settings that all incoming connections share. Each
// has its own ticket keys, so no session is resumed across a change of the files.
func (c *Credentials) newServerConfig(m *material) *tls.Config {
	config := c.config.baseConfig()
	// The server's order decides: only clients that offer nothing else, as gRPC's, get h2.
	config.NextProtos = []string{"http/1.1", "http/1.0", "h2"}
	config.SessionTicketsDisabled = c.config.Peers
	if m.server != nil {
		config.Certificates = []tls.Certificate{*m.server.Certificate}
	}
	if m.pool != nil {
		config.ClientCAs, config.ClientAuth = m.pool, tls.RequireAndVerifyClientCert
		if c.config.trustsClusterKey() && !c.config.Peers && !c.config.RequireCert && !c.config.restrictsNames() {
			// The request names the CAs, so a browser that has no certificate from them does not prompt.
			config.ClientAuth = tls.VerifyClientCertIfGiven
		}
		config.VerifyConnection = func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) == 0 {
				return nil // ClientAuth has allowed it
			}
			return rejection(state, cmp.Or(m.revoked.check(state), c.config.checkName(state.PeerCertificates[0])))
		}
	}
	return config
}

// serverConfig returns the settings for a connection from remote.
func (c *Credentials) serverConfig(ctx context.Context, m *material, remote net.Addr) *tls.Config {
	shared := m.serverConfig
	if !c.config.Peers || c.config.CAFile == "" || c.config.restrictsNames() {
		return shared
	}
	config := shared.Clone()
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := shared.VerifyConnection(state); err != nil {
			return err
		}
		return rejection(state, c.config.checkPeer(ctx, state.PeerCertificates[0], remote))
	}
	return config
}
