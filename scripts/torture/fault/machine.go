package fault

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// ClientMachine has the connections of clients that lose power together. It is safe for concurrent use.
type ClientMachine struct {
	mu      sync.Mutex
	sockets []syscall.RawConn
}

// Dial connects without keep-alive probes, which would be signs of life.
func (m *ClientMachine) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	socket, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sockets = append(m.sockets, socket)
	return conn, nil
}

// LosePower makes the connections drop all packets, so that their peers get neither an acknowledgement nor a reset.
func (m *ClientMachine) LosePower() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	for _, socket := range m.sockets {
		var refused error
		err := socket.Control(func(fd uintptr) {
			refused = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
		})
		if err := errors.Join(err, refused); err != nil {
			return err
		}
	}
	return nil
}
