package s3

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/witan-kv/witan/internal/util/pemfile"
)

const defaultEndpoint = "https://s3.amazonaws.com"

var (
	parameters = []string{"endpoint", "region", "style", "anonymous"}
	styles     = map[string]minio.BucketLookupType{"": minio.BucketLookupAuto, "host": minio.BucketLookupDNS, "path": minio.BucketLookupPath}
)

// settings says how to reach a store.
type settings struct {
	endpoint  *url.URL
	region    string // "" to ask the store
	style     minio.BucketLookupType
	anonymous bool
	dualStack bool // at Amazon, use the host names that also have IPv6 addresses
}

// getenv returns a variable without the white space that an environment file can leave in it.
func getenv(name string) string { return strings.TrimSpace(os.Getenv(name)) }

func isTrue(variable string) bool { return strings.EqualFold(getenv(variable), "true") }

// readSettings reads the query of a location, and Amazon's variables for what it leaves open.
func readSettings(rawQuery string) (s settings, err error) {
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return s, err
	}
	for name := range query {
		if !slices.Contains(parameters, name) {
			return s, fmt.Errorf("the parameter %q is unknown; there are %s", name, strings.Join(parameters, ", "))
		}
	}
	s.region = query.Get("region")
	endpoint, source := query.Get("endpoint"), "the endpoint"
	for _, name := range []string{"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"} {
		if endpoint == "" && getenv(name) != "" && !isTrue("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") {
			// The region of the environment goes with its endpoint only. On Amazon's machines
			// it is their own region, which need not be the bucket's.
			endpoint, source, s.region = getenv(name), name, cmp.Or(s.region, getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"))
		}
	}
	if s.endpoint = parseEndpoint(cmp.Or(endpoint, defaultEndpoint)); s.endpoint == nil {
		return s, fmt.Errorf("%s must be https://HOST:PORT or http://HOST:PORT", source)
	}
	// A firewall or a proxy may allow only the name that the operator has given.
	s.dualStack = endpoint == "" || strings.Contains(s.endpoint.Hostname(), ".dualstack.")
	var known bool
	if s.style, known = styles[query.Get("style")]; !known {
		return s, errors.New("the style must be host (BUCKET.HOST) or path (HOST/BUCKET)")
	}
	if s.style == minio.BucketLookupDNS && net.ParseIP(s.endpoint.Hostname()) != nil {
		return s, errors.New("style=host needs an endpoint with a host name, not an IP address")
	}
	if s.anonymous, err = strconv.ParseBool(query.Get("anonymous")); err != nil && query.Has("anonymous") {
		return s, errors.New("write anonymous=true or anonymous=false")
	}
	return s, nil
}

// parseEndpoint returns nil unless text is a host with an optional scheme and port.
func parseEndpoint(text string) *url.URL {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || strings.TrimSuffix(text, "/") != u.Scheme+"://"+u.Host {
		return nil
	}
	return u
}

// trustBundle adds the authorities of AWS_CA_BUNDLE to those that config trusts.
func trustBundle(config *tls.Config) error {
	name := getenv("AWS_CA_BUNDLE")
	if name == "" {
		return nil
	}
	cas, _, err := pemfile.Authorities(name)
	if _, named := errors.AsType[*os.PathError](err); named {
		return err
	} else if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if config.RootCAs == nil {
		if config.RootCAs, err = x509.SystemCertPool(); err != nil {
			return err
		}
	}
	for _, ca := range cas {
		config.RootCAs.AddCert(ca)
	}
	return nil
}
