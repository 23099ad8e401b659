package unixsocket

import (
	"fmt"
	"net"
	"syscall"
)

// userOf returns "-uid-N" for the user of the process that has connected, or "" if it is not known.
func userOf(c *net.UnixConn) (user string) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // it fails if the socket is closed
			if peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED); err == nil {
				user = fmt.Sprintf("-uid-%d", peer.Uid)
			}
		})
	}
	return user
}
