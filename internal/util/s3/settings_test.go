package s3

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestParseRejects(t *testing.T) {
	s := newStore(t, "AWS_ENDPOINT_URL", "http://id:secret@host")
	for text, want := range map[string]string{
		"/var/backups":                              "write s3://",
		"s3://":                                     "empty",
		"s3://id:secret@bucket":                     "AWS_ACCESS_KEY_ID",
		"s3://id:secret/x@bucket":                   "write s3://",
		"s3://bucket":                               "AWS_ENDPOINT_URL must be",
		"s3://bucket?key=secret":                    `"key" is unknown`,
		"s3://bucket?endpoint=ftp://host":           "the endpoint",
		"s3://bucket?endpoint=id:secret@host":       "the endpoint",
		"s3://bucket?endpoint=http://host/path":     "the endpoint",
		"s3://bucket?endpoint=host&style=dns":       "host (BUCKET.HOST) or path",
		"s3://bucket?endpoint=127.0.0.1&style=host": "not an IP address",
		"s3://bucket?endpoint=host&anonymous":       "anonymous=true",
	} {
		if _, err := s.parse(t, text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestEndpointRegionAndStyle(t *testing.T) {
	const all, s3 = "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"
	const amazon = "bucket.s3.dualstack.us-east-1.amazonaws.com/a"
	for _, tt := range []struct {
		query       string
		env         []string
		url, region string
	}{
		{"", nil, amazon, "us-east-1"},
		{"", []string{"AWS_REGION", "machine"}, amazon, "us-east-1"},
		{"", []string{all, "http://all.test:9000/\r"}, "all.test:9000/bucket/a", "us-east-1"},
		{"", []string{all, "http://all.test", s3, "http://s3.test", "AWS_REGION", "r"}, "s3.test/bucket/a", "r"},
		{"region=q", []string{all, "http://all.test", "AWS_DEFAULT_REGION", "r"}, "all.test/bucket/a", "q"},
		{"", []string{all, "http://all.test", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true"}, amazon, "us-east-1"},
		{"endpoint=url.test", []string{s3, "http://s3.test"}, "url.test/bucket/a", "us-east-1"},
		{"endpoint=s3.eu-west-1.amazonaws.com", nil, "bucket.s3.eu-west-1.amazonaws.com/a", "eu-west-1"},
		{"", []string{s3, "https://s3.eu-west-1.amazonaws.com"}, "bucket.s3.eu-west-1.amazonaws.com/a", "eu-west-1"},
		{"endpoint=s3.dualstack.eu-west-1.amazonaws.com", nil, "bucket.s3.dualstack.eu-west-1.amazonaws.com/a", "eu-west-1"},
		{"endpoint=url.test&style=host", nil, "bucket.url.test/a", "us-east-1"},
		{"endpoint=storage.googleapis.com&style=path", nil, "storage.googleapis.com/bucket/a", "us-east-1"},
	} {
		s := newStore(t, tt.env...)
		save(t, s.location(t, "s3://bucket?"+tt.query), "a", 1)
		requests := s.seen()
		put := requests[len(requests)-1]
		if signature := put.Header.Get("Authorization"); put.Host+put.URL.Path != tt.url || !strings.Contains(signature, "/"+tt.region+"/s3/") {
			t.Errorf("%+v: PUT %s%s, %s", tt, put.Host, put.URL.Path, signature)
		}
	}
}

func TestCABundle(t *testing.T) {
	server := httptest.NewTLSServer(nil) // for its certificate
	server.Close()
	bundle := filepath.Join(t.TempDir(), "ca.pem")
	s := newStore(t, "AWS_CA_BUNDLE", bundle)
	if err := s.location(t, "s3://bucket").wrap("list", &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}); !strings.Contains(err.Error(), "AWS_CA_BUNDLE: open "+bundle) {
		t.Errorf("with a missing file: %v", err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	utf16 := []byte{0xff, 0xfe}
	for _, b := range text {
		utf16 = append(utf16, b, 0)
	}
	for name, content := range map[string][]byte{"PEM": text, "PEM in UTF-16": utf16, "DER": server.Certificate().Raw} {
		must(t, os.WriteFile(bundle, content, 0o600))
		var config tls.Config
		if err := trustBundle(&config); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if _, err := server.Certificate().Verify(x509.VerifyOptions{Roots: config.RootCAs}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	must(t, os.WriteFile(bundle, text[:len(text)/2], 0o600))
	if err := trustBundle(new(tls.Config)); err == nil || !strings.Contains(err.Error(), bundle+": the last PEM block is cut off") {
		t.Errorf("with half a file: %v", err)
	}
}
