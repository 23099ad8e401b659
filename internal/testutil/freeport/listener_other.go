//go:build !linux

package freeport

import "net"

// closeListener closes l. Shutting a listener down first works only on Linux.
func closeListener(l *net.TCPListener) { l.Close() }
