package s3

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// attempts is how often a request is sent before it fails.
const attempts = 4

// Location is a path in a bucket: of one object, or the prefix of many. Its
// methods may be called concurrently.
type Location struct {
	client minio.Core
	bucket string
	path   string // without slashes at its ends
	query  string

	bundleErr error // why AWS_CA_BUNDLE is not in use; it matters only if a certificate is rejected
}

// IsURL reports whether text is meant as a location and not as a local path.
func IsURL(text string) bool { return strings.HasPrefix(text, "s3://") }

// Parse returns the location that a URL names. It sends no request, and its
// errors do not quote the URL, which may hold a secret by mistake.
func Parse(text string) (*Location, error) {
	transport, err := minio.DefaultTransport(true)
	if err != nil {
		return nil, err
	}
	transport.MaxIdleConnsPerHost = transport.MaxIdleConns // a replay downloads many pieces at once
	return parse(text, transport)
}

// parse is Parse with the transport for all requests, including those for credentials.
func parse(text string, transport *http.Transport) (*Location, error) {
	u, err := url.Parse(text)
	if err != nil || !IsURL(text) || u.Fragment != "" {
		return nil, errors.New("write s3://BUCKET/PATH, and ?endpoint=https://HOST:PORT for another store than Amazon's")
	}
	if u.User != nil {
		return nil, errors.New("the URL must not hold credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	if err := s3utils.CheckValidBucketName(u.Host); err != nil {
		return nil, err
	}
	s, err := readSettings(u.RawQuery)
	if err != nil {
		return nil, err
	}
	l := &Location{bucket: u.Host, path: strings.Trim(path.Clean("/"+u.Path), "/"), query: u.RawQuery}
	l.bundleErr = trustBundle(transport.TLSClientConfig)
	options := &minio.Options{
		Secure: s.endpoint.Scheme == "https", Region: s.region, BucketLookup: s.style, MaxRetries: attempts, Transport: transport,
	}
	if !s.anonymous {
		options.Creds = credentials.New(&credentialChain{client: &http.Client{Transport: transport, Timeout: roleTimeout}})
	}
	if l.client.Client, err = minio.New(s.endpoint.Host, options); err != nil {
		return nil, err
	}
	l.client.SetS3EnableDualstack(s.dualStack)
	return l, nil
}

// Path returns the URL of the object with the given name below l, as Parse takes it.
func (l *Location) Path(name string) string {
	u := url.URL{Scheme: "s3", Host: l.bucket, Path: "/" + l.key(name), RawQuery: l.query}
	return u.String()
}

func (l *Location) key(name string) string { return strings.TrimPrefix(l.path+"/"+name, "/") }

// wrap adds what was being done, and where, to an error that is not nil.
func (l *Location) wrap(doing string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && l.bundleErr != nil {
		err = fmt.Errorf("%w; AWS_CA_BUNDLE: %s", err, l.bundleErr.Error())
	}
	return fmt.Errorf("%s s3://%s/%s at %s: %w", doing, l.bucket, l.path, l.client.EndpointURL(), err)
}

// noProgressError is the cause of a time-out.
type noProgressError time.Duration

func (e noProgressError) Error() string { return fmt.Sprint("no progress for ", time.Duration(e)) }
