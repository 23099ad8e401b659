package coordinate

import (
	"errors"
	"net"
	"net/url"
	"regexp"
	"strings"
)

var (
	// looksLikeURL also matches a URL with a mistyped "://".
	looksLikeURL = regexp.MustCompile(`^([A-Za-z]+://|(?i:https?|tcp)(:|//))`)
	// looksLikeAddress matches HOST:PORT, localhost or an IPv4 address, each with an optional path. No program has such a name.
	looksLikeAddress = regexp.MustCompile(`^((\[[0-9A-Fa-f:.]+\]|[\w.-]*):\d+|localhost|\d+(\.\d+){3})([/?]\S*)?$`)
)

// validateTarget rejects a check that could never pass, and would unlist a healthy instance at a reload. Its errors
// leave the URL out, because it may have a secret.
func (c *healthCheck) validateTarget() error {
	switch c.scheme() {
	case "":
		if command := strings.TrimSpace(c.target); looksLikeURL.MatchString(command) || looksLikeAddress.MatchString(command) {
			return errors.New("check must begin with http://, https:// or tcp://, or be a shell command")
		}
		return nil
	case "tcp":
		host, port, err := net.SplitHostPort(strings.TrimPrefix(c.target, "tcp://"))
		if err != nil || port == "" || strings.ContainsAny(host+port, "/@ \t\n") {
			return errors.New("check must have the form tcp://HOST:PORT")
		}
		return checkPort("check", port)
	}
	u, err := url.Parse(c.target)
	if err != nil || u.Host == "" {
		return errors.New("check is not a valid URL")
	}
	if u.Port() == "" {
		return nil
	}
	return checkPort("check", u.Port())
}

// checkPort accepts what a dial accepts, which includes names such as "ssh".
func checkPort(field, port string) error {
	if n, err := net.LookupPort("tcp", port); err != nil || n == 0 {
		return errors.New(field + " must have a port from 1 to 65535")
	}
	return nil
}
