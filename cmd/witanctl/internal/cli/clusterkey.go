package cli

import (
	"crypto/tls"
	"strings"
)

// keyedEndpoints returns the given endpoints for --cluster-key, whose certificate needs TLS.
func keyedEndpoints(given []string) ([]string, error) {
	if len(given) == 0 {
		given = []string{defaultV3Endpoint}
	}
	for i, endpoint := range given {
		if strings.HasPrefix(endpoint, "http://") {
			return nil, Usagef("--cluster-key needs TLS; write https:// in --endpoints")
		}
		given[i] = withScheme(endpoint, new(tls.Config))
	}
	return given, nil
}
