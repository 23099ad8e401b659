package main

import (
	"os"
	"strings"
)

// The variables that libraries read, such as AWS_*, OTEL_* and HTTPS_PROXY, may come from a file
// that was saved on Windows. Package config cleans its own.
func init() { //nolint:gochecknoinits // before any library caches a variable
	for _, assignment := range os.Environ() {
		clean := strings.TrimRight(strings.TrimPrefix(assignment, "\ufeff"), "\r")
		if clean != assignment && !strings.HasPrefix(clean, "ETCD_") && !strings.HasPrefix(clean, "WITAN_") {
			name, value, _ := strings.Cut(clean, "=")
			_ = os.Setenv(name, value) // fails only for an empty name
		}
	}
}
