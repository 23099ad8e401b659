package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
)

// tlsConfig returns nil if no flag asks for TLS.
func (c Connection) tlsConfig() (*tls.Config, error) {
	if c.CAFile+c.CertFile+c.KeyFile+c.DiscoverySRV == "" {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if !c.InsecureDiscovery {
		// DNS is not authenticated, so the certificate must be for the domain that the user named.
		config.ServerName = c.DiscoverySRV
	}
	if c.CAFile != "" {
		pem, err := ReadTextFile(c.CAFile)
		if err != nil {
			return nil, err
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(pem)) {
			return nil, fmt.Errorf("--ca-file: %s has no certificate in PEM format", c.CAFile)
		}
	}
	if (c.CertFile == "") != (c.KeyFile == "") {
		return nil, errors.New("--cert-file and --key-file are needed together")
	}
	if c.CertFile != "" {
		// Read for each connection: a long watch outlives a short-lived certificate.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
			return &pair, err
		}
		if _, err := config.GetClientCertificate(nil); err != nil {
			return nil, err
		}
	}
	return config, nil
}

// credentials takes the password from --username, --password-file, the
// environment or the user, in this order.
func (c Connection) credentials(ctx context.Context, app *App) (user, password string, err error) {
	user, password, given := strings.Cut(c.Username, ":")
	if user == "" || given {
		return user, password, nil
	}
	if c.PasswordFile != "" {
		text, err := ReadTextFile(c.PasswordFile)
		return user, strings.TrimRight(text, "\r\n"), err
	}
	if _, password = lookupEnv("password"); password == "" {
		password, err = app.AskPassword(ctx, "Password: ")
	}
	if password == "" && err == nil {
		err = Usagef("no password for %s; use --password-file or WITANCTL_PASSWORD", user)
	}
	return user, password, err
}
