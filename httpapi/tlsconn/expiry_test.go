package tlsconn_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

const day = 24 * time.Hour

func TestExpiries(t *testing.T) {
	const year = 365 * day
	maker := tlstest.NewCA(t)
	for name, tt := range map[string]struct {
		ca, intermediate, leaf, extra time.Duration
		soon                          string
	}{
		"none":                       {10 * year, 2 * year, year, year, ""},
		"CA in ten minutes":          {10 * time.Minute, year, year, year, "ca crl"},
		"new CA in a week":           {7 * day, year, year, year, "ca"},
		"intermediate":               {year, 7 * day, year, year, "intermediate"},
		"certificate":                {year, year, 10 * time.Minute, year, "certificate"},
		"CA of other certificates":   {year, year, year, 7 * day, "extra-ca"},
		"short lives that are usual": {7 * day, 2 * day, day, 7 * day, ""},
	} {
		t.Run(name, func(t *testing.T) {
			ca := subCA(maker, "root", lasting(tt.ca))
			sub := subCA(ca, "sub", lasting(tt.intermediate))
			s := newSide(t, ca) // its revocation list lasts as long as the CA
			s.show(sub.Issue("leaf", lasting(tt.leaf)), sub.File, ca.File)
			s.write(s.config.CAFile, ca.File, subCA(maker, "extra", lasting(tt.extra)).File)
			s.load()
			var all, soon []string
			for _, e := range s.Expiries() {
				if all = append(all, e.Kind+" "+e.Subject); time.Now().After(e.Soon) {
					soon = append(soon, e.Kind)
				}
			}
			if want := []string{"certificate CN=leaf", "intermediate CN=sub", "ca CN=root", "extra-ca CN=extra", "crl CN=root"}; !slices.Equal(all, want) {
				t.Errorf("got %q, want %q", all, want)
			}
			if strings.Join(soon, " ") != tt.soon || strings.Count(s.log.String(), " soon or ") != len(soon) {
				t.Errorf("soon: %q, want %q; the log is:\n%s", soon, tt.soon, &s.log)
			}
		})
	}
}

func TestExpiryIsLoggedDailyAndWhenItHappens(t *testing.T) {
	ca := tlstest.NewCA(t)
	s := newSide(t, ca)
	s.config.CAFile, s.config.CRLFile = "", ""
	s.show(ca.Issue("leaf", lasting(100*day)))
	s.load()
	for _, step := range []struct {
		at   time.Duration
		logs bool
	}{{89 * day, false}, {91 * day, true}, {91*day + time.Hour, false}, {100*day - time.Hour, true}, {100*day + time.Hour, true}, {100*day + 2*time.Hour, false}} {
		s.log.Reset()
		if s.Reload(time.Now().Add(step.at), false); strings.Contains(s.log.String(), "expires soon") != step.logs {
			t.Errorf("after %v the log is %q", step.at, &s.log)
		}
	}
}

func TestRevocationListOfVersion1(t *testing.T) {
	ca := tlstest.NewCA(t)
	stolen := ca.Issue("stolen")
	algorithm := pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 2}}
	der, err := asn1.Marshal(pkix.CertificateList{
		SignatureAlgorithm: algorithm,
		TBSCertList: pkix.TBSCertificateList{ //nolint:staticcheck // likewise
			Signature: algorithm, Issuer: ca.Leaf.Subject.ToRDNSequence(), ThisUpdate: time.Now().Add(-2 * day), NextUpdate: time.Now().Add(-day),
			RevokedCertificates: []pkix.RevokedCertificate{{SerialNumber: stolen.Leaf.SerialNumber, RevocationTime: time.Now()}},
		},
	})
	check(t, err)
	if _, err := x509.ParseRevocationList(der); err == nil {
		t.Fatal("the list is of version 2")
	}
	config := mutual(ca, ca.Issue("server"))
	config.CRLFile = ca.Revoke()
	for _, content := range [][]byte{der, pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})} {
		check(t, os.WriteFile(config.CRLFile, content, 0o600))
		credentials, l := serveEcho(t, config, false)
		check(t, echo(dialTLS(t, l, ca.ClientConfig(ca.Issue("honest")))))
		if echo(dialTLS(t, l, ca.ClientConfig(stolen))) == nil {
			t.Error("a revoked certificate was admitted")
		}
		if !slices.ContainsFunc(credentials.Expiries(), func(e tlsconn.Expiry) bool { return e.Kind == tlsconn.KindCRL && e.At.Before(time.Now()) }) {
			t.Errorf("the list is not overdue: %v", credentials.Expiries())
		}
	}
}
