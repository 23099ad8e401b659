package tlsconn

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"syscall"
)

// Client runs the handshake on an outgoing TCP connection to host, a name or an
// address without a port. It closes conn if that fails.
func (c *Credentials) Client(ctx context.Context, conn net.Conn, host string) (net.Conn, error) {
	s, err := newSocket(conn)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	config := c.ClientConfig()
	config.ServerName = host
	ctx, cancel := context.WithTimeout(ctx, c.config.HandshakeTimeout)
	defer cancel()
	secure, err := c.handshake(ctx, tls.Client(s, config), s)
	if err != nil {
		_ = conn.Close()
	}
	return secure, err
}

func (c *Credentials) handshake(ctx context.Context, conn *tls.Conn, s *socket) (net.Conn, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		if !isDisconnect(err) && ctx.Err() == nil {
			c.failures.Warn().Err(err).Stringer("remote", s.RemoteAddr()).Msg("a TLS handshake failed")
		}
		return nil, err
	}
	s.established = true
	secure := &Conn{Conn: conn, socket: s, owner: c}
	if err := c.track(secure); err != nil {
		return nil, err
	}
	return secure, nil
}

// isDisconnect reports whether a connection only ended, which says nothing about certificates.
func isDisconnect(err error) bool {
	return errors.Is(err, net.ErrClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(syscall.Errno))
}

// ClientConfig returns new settings for a connection to a member, from the files as they are now.
func (c *Credentials) ClientConfig() *tls.Config {
	m := c.current.Load()
	config := c.baseConfig()
	config.RootCAs = m.pool
	config.InsecureSkipVerify = c.config.Peers && c.config.AutoDir != "" // self-signed peers cannot be verified
	config.VerifyConnection = m.revoked.check
	own := m.client
	if own == nil {
		own = m.server
	}
	if own != nil {
		// Sent even if the server asks for another CA, so that its log names the real fault.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil }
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

func (c *Credentials) baseConfig() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	config.MinVersion = max(config.MinVersion, c.config.MinVersion)
	config.MaxVersion, config.CipherSuites = c.config.MaxVersion, c.config.CipherSuites
	return config
}

// newServerConfig returns the settings that all incoming connections share. Each
// has its own ticket keys, so no session is resumed across a change of the files.
func (c *Credentials) newServerConfig(m *material) *tls.Config {
	config := c.baseConfig()
	// The server's order decides: only clients that offer nothing else, as gRPC's, get h2.
	config.NextProtos = []string{"http/1.1", "http/1.0", "h2"}
	config.SessionTicketsDisabled = c.config.Peers
	if m.server != nil {
		config.Certificates = []tls.Certificate{*m.server}
	}
	if m.pool != nil {
		config.ClientCAs, config.ClientAuth = m.pool, tls.RequireAndVerifyClientCert
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return errors.Join(m.revoked.check(state), c.config.checkName(state.PeerCertificates[0]))
		}
	}
	return config
}

// serverConfig returns the settings for a connection from remote.
func (c *Credentials) serverConfig(ctx context.Context, remote net.Addr) *tls.Config {
	shared := c.current.Load().serverConfig
	if !c.config.Peers || shared.ClientCAs == nil || c.config.restrictsNames() {
		return shared
	}
	config := shared.Clone()
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := shared.VerifyConnection(state); err != nil {
			return err
		}
		return c.config.checkPeer(ctx, state.PeerCertificates[0], remote)
	}
	return config
}
