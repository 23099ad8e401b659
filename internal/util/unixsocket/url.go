// Package unixsocket serves and reaches the URLs of Unix domain sockets, in etcd's forms:
// unix:///abs/path, unix://NAME for a file in the working directory, and both with unixs for TLS.
// Its client side builds on every system.
package unixsocket

import (
	"errors"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// Is reports whether u names a socket.
func Is(u *url.URL) bool { return u.Scheme == "unix" || u.Scheme == "unixs" }

// HasScheme is Is for a URL that has not been parsed.
func HasScheme(raw string) bool {
	scheme, _, found := strings.Cut(raw, ":")
	return found && Is(&url.URL{Scheme: strings.ToLower(scheme)})
}

// Secure reports whether u, of a socket or not, asks for TLS.
func Secure(u *url.URL) bool { return u.Scheme == "https" || u.Scheme == "unixs" }

// Path returns the file that a socket's URL names. What looks like a host and a port is part of the name.
func Path(u *url.URL) string { return u.Opaque + u.Host + u.Path }

// Check returns an error unless a socket's URL names a file and nothing else.
func Check(u *url.URL) error {
	switch {
	case u.User != nil || u.RawQuery != "" || u.ForceQuery || u.Fragment != "":
		return errors.New("there must be nothing but unix:///PATH; write ? in a path as %3F, and # as %23")
	case Path(u) == "" || strings.HasSuffix(Path(u), "/"):
		return errors.New("the name of the socket is missing; write unix:///PATH")
	}
	return nil
}

// Address returns the arguments of net.Dial for a URL, of a socket or not.
func Address(u *url.URL) (network, address string) {
	if Is(u) {
		return "unix", Path(u)
	}
	return "tcp", u.Host
}

// Hostname returns the name that the certificate of a URL's server, on a socket or not, must have.
func Hostname(u *url.URL) string {
	if Is(u) {
		return ServerName(Path(u))
	}
	return u.Hostname()
}

var hostName = regexp.MustCompile(`^[\w-]+(\.[\w-]+)*$`)

// ServerName returns the name that the certificate of a socket must have. As for etcd's client, it is
// the name of the file without a port. A file whose name no certificate can have stands for localhost.
func ServerName(socket string) string {
	if name, _, _ := strings.Cut(path.Base(socket), ":"); hostName.MatchString(name) {
		return name
	}
	return "localhost"
}
