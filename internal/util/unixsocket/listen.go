package unixsocket

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
)

// maxPath is the longest path that fits into a socket address with its final zero.
const maxPath = len(syscall.RawSockaddrUnix{}.Path) - 1

// Listen creates a socket, which Close removes. It replaces a socket that a dead process has left,
// but no other file, and no socket that is in use.
func Listen(path string) (net.Listener, error) {
	if len(path) > maxPath {
		return nil, fmt.Errorf("the path of a socket may have %d bytes, and this one has %d", maxPath, len(path))
	}
	if err := removeStale(path); err != nil {
		return nil, err
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: path})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false) // it would remove whatever has the name by then
	own, _ := os.Lstat(path)  // nil for an abstract socket
	return &listener{UnixListener: l, remove: sync.OnceFunc(func() {
		if now, err := os.Lstat(path); err == nil && os.SameFile(own, now) {
			_ = os.Remove(path) // the next start replaces a socket that stays
		}
	})}, nil
}

func removeStale(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return nil // there is no file, or listening fails for the same reason
	}
	if info.Mode().Type() != fs.ModeSocket {
		return fmt.Errorf("%s exists and is not a socket; remove it, or choose another path", path)
	}
	conn, err := net.Dial("unix", path)
	switch {
	case err == nil:
		_ = conn.Close() // nothing was sent
		return fmt.Errorf("another server listens on this socket: %w", syscall.EADDRINUSE)
	case errors.Is(err, syscall.ECONNREFUSED):
		return os.Remove(path)
	}
	return fmt.Errorf("the socket exists, and may be in use: %w", err)
}

type listener struct {
	*net.UnixListener
	remove func()
}

// Close removes the file first: while the socket is open, no other file can have its inode.
func (l *listener) Close() error {
	l.remove()
	return l.UnixListener.Close()
}

// Accept names each client by its user. A client's own address is empty, or any text that it chooses,
// so limits and logs cannot go by it. The name has the form HOST:PORT, which they expect;
// in place of the port it numbers the connection.
func (l *listener) Accept() (net.Conn, error) {
	c, err := l.AcceptUnix()
	if err != nil {
		return nil, err
	}
	return &conn{c, net.UnixAddr{Net: "unix", Name: fmt.Sprintf("%s%s:%d", clientPrefix, userOf(c), accepted.Add(1))}}, nil
}

const clientPrefix = "unix"

// accepted counts the connections of all sockets.
var accepted atomic.Uint64

// IsClient reports whether the remote address of a connection is that of a socket's client.
func IsClient(remoteAddr string) bool { return strings.HasPrefix(remoteAddr, clientPrefix) }

type conn struct {
	*net.UnixConn
	remote net.UnixAddr
}

func (c *conn) RemoteAddr() net.Addr { return &c.remote }
