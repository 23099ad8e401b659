package clientconn

import (
	"errors"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// withSocket calls f with the socket below nc, unless there is none or it is closed.
func withSocket(nc net.Conn, f func(fd int)) {
	switch c := nc.(type) {
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { f(int(fd)) }) // it fails if the socket is closed
		}
	case interface{ NetConn() net.Conn }:
		withSocket(c.NetConn(), f)
	case interface{ Unwrap() net.Conn }:
		withSocket(c.Unwrap(), f)
	}
}

// readable reports whether the socket below nc holds bytes, their end or an error.
func readable(nc net.Conn) bool {
	n := 0
	withSocket(nc, func(fd int) {
		var err error = unix.EINTR
		for errors.Is(err, unix.EINTR) {
			n, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
		}
	})
	return n > 0
}

// shutDown makes all reads and writes of a socket end. Its owner then closes it.
func shutDown(fd int) { _ = unix.Shutdown(fd, unix.SHUT_RDWR) } // it fails if the connection has ended
