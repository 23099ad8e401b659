package s3

import (
	"cmp"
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

const (
	defaultEndpoint = "https://s3.amazonaws.com"

	// roleTimeout bounds the request for a role's credentials, which gets no answer outside of AWS.
	roleTimeout = 5 * time.Second
	// attempts is how often a request is sent before it fails.
	attempts = 4
)

// Location is a path in a bucket: of one object, or the prefix of many. Its
// methods may be called concurrently.
type Location struct {
	client *minio.Client
	bucket string
	path   string // without slashes at its ends
	query  string
}

// IsURL reports whether text is meant as a location and not as a local path.
func IsURL(text string) bool { return strings.HasPrefix(text, "s3://") }

// Parse returns the location that a URL names. It sends no request, and its
// errors do not quote the URL, which may hold a secret by mistake.
func Parse(text string) (*Location, error) {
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
	client, err := newClient(u.RawQuery)
	if err != nil {
		return nil, err
	}
	return &Location{client: client, bucket: u.Host, path: strings.Trim(path.Clean("/"+u.Path), "/"), query: u.RawQuery}, nil
}

func newClient(rawQuery string) (*minio.Client, error) {
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return nil, err
	}
	for name := range query {
		if name != "endpoint" && name != "region" {
			return nil, fmt.Errorf("the parameter %q is unknown; there are endpoint and region", name)
		}
	}
	endpoint := cmp.Or(query.Get("endpoint"), defaultEndpoint)
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || strings.TrimSuffix(endpoint, "/") != u.Scheme+"://"+u.Host {
		return nil, errors.New("the endpoint must be https://HOST:PORT or http://HOST:PORT")
	}
	return minio.New(u.Host, &minio.Options{
		Secure: u.Scheme == "https", Region: query.Get("region"), MaxRetries: attempts,
		Creds: credentials.NewChainCredentials([]credentials.Provider{
			&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}, &credentials.IAM{Client: &http.Client{Timeout: roleTimeout}},
		}),
	})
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
	return fmt.Errorf("%s s3://%s/%s: %w", doing, l.bucket, l.path, err)
}
