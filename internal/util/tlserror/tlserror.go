// Package tlserror explains failed TLS handshakes. The errors of crypto/tls do not say which
// certificate was rejected, or which side rejected it.
package tlserror

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// RefusedError is a connection that one side has ended over a certificate. It has carried no request.
type RefusedError struct {
	Err    error
	Cert   *x509.Certificate // nil if none was shown
	Remote bool              // the other side has rejected ours

	noClient bool // ours was shown by a client and is not for clients
}

func (r *RefusedError) Error() string {
	switch {
	case r.Remote && r.Cert == nil:
		return r.Err.Error() + ": the other side requires a certificate, and none is configured"
	case r.Remote && r.Err.Error() == badRecordMAC:
		return r.Err.Error() + ": this is how curl and other OpenSSL clients usually refuse our certificate (" + Describe(r.Cert) + "); give them its CA"
	case r.Remote && r.noClient:
		return r.Err.Error() + ": the other side refuses our certificate (" + Describe(r.Cert) + "), whose extended key usage lacks clientAuth"
	case r.Remote:
		return r.Err.Error() + ": the other side refuses our certificate (" + Describe(r.Cert) + ")"
	}
	return r.Err.Error() + " (" + Describe(r.Cert) + ")"
}

func (r *RefusedError) Unwrap() error { return r.Err }

// Describe names a certificate in a message.
func Describe(cert *x509.Certificate) string {
	return fmt.Sprintf("subject %q, issuer %q", cert.Subject, cert.Issuer)
}

// badRecordMAC is what a server of TLS 1.3 makes of an alert that OpenSSL sends unencrypted.
const badRecordMAC = "local error: tls: bad record MAC"

// AtServer returns the error of a server's handshake as a *RefusedError if it is one, and otherwise
// unchanged. own is the server's certificate.
func AtServer(err error, own *x509.Certificate) error {
	if err.Error() == badRecordMAC && own != nil {
		return &RefusedError{Err: err, Cert: own, Remote: true}
	}
	return explain(err, own)
}

// AtClient is AtServer for a client, whose own certificate may be nil. In TLS 1.3 it learns of a
// rejection only after its handshake, from the first read.
func AtClient(err error, own *x509.Certificate) error {
	err = explain(err, own)
	if rejection, ok := errors.AsType[*RefusedError](err); ok && own != nil {
		rejection.noClient = !Permits(own, x509.ExtKeyUsageClientAuth)
	}
	return err
}

// Permits reports whether the extended key usage of a certificate allows a use.
func Permits(cert *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(cert.ExtKeyUsage) == 0 || slices.Contains(cert.ExtKeyUsage, usage) || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny)
}

func explain(err error, own *x509.Certificate) error {
	if failed, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && len(failed.UnverifiedCertificates) > 0 {
		return &RefusedError{Err: err, Cert: failed.UnverifiedCertificates[0]}
	}
	// crypto/tls does not export the type of the alerts that it receives.
	if alert, ok := errors.AsType[*net.OpError](err); ok && alert.Op == "remote error" && strings.Contains(alert.Err.Error(), "certificate") {
		return &RefusedError{Err: err, Cert: own, Remote: true}
	}
	return err
}

// IsOutOfDate reports whether either side has refused a certificate as expired or not yet valid.
func IsOutOfDate(err error) bool {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return invalid.Reason == x509.Expired
	}
	refusal, ok := errors.AsType[*RefusedError](err)
	return ok && refusal.Remote && strings.Contains(refusal.Err.Error(), "expired certificate")
}
