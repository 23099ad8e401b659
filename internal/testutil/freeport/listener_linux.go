package freeport

import (
	"net"
	"syscall"
)

// closeListener ends the listening at once, and closes l.
//
// Close alone is not enough in a process that starts others, as parallel tests do.
// A child has a copy of each descriptor from its fork to its exec. Until then the
// socket would accept connections, reset them later, and keep a server off the port.
// Shutting down acts on the socket itself, and so on all copies.
func closeListener(l *net.TCPListener) {
	if raw, err := l.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) })
	}
	l.Close()
}
