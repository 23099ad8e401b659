// Package freeport reserves TCP ports for servers that tests and scripts start
// later, or stop and start again.
//
// The usual way is to listen on port 0 and close the listener. Then the kernel
// may give the port to another process before the server takes it, and the test
// fails now and then. Here one accepted connection stays open on the port. The
// kernel does not choose a port that is in use, but a server may listen on it
// (Go sets SO_REUSEADDR), and until then connections to it are refused.
package freeport

import (
	"fmt"
	"net"
	"testing"
)

// Reserve returns "host:port" with a port that stays reserved until release is
// called. A reservation holds two file descriptors.
func Reserve(host string) (address string, release func(), err error) {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return "", nil, fmt.Errorf("reserve a port: %w", err)
	}
	return reserve(l.(*net.TCPListener))
}

// reserve replaces the listener with an accepted connection on the same port.
func reserve(l *net.TCPListener) (address string, release func(), err error) {
	defer closeListener(l)
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return "", nil, fmt.Errorf("reserve a port: %w", err)
	}
	server, err := l.Accept()
	if err != nil {
		client.Close()
		return "", nil, fmt.Errorf("reserve a port: %w", err)
	}
	return l.Addr().String(), func() { client.Close(); server.Close() }, nil
}

// Address returns "127.0.0.1:port" with a port that stays reserved until the test ends.
func Address(tb testing.TB) string {
	tb.Helper()
	address, release, err := Reserve("127.0.0.1")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(release)
	return address
}
