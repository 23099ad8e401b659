package clientconn

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// peerState reports whether the other side of a socket has closed or reset it, even behind unread bytes, and
// for how long that side has been sent nothing. For a new connection that is its age.
//
// A Unix socket keeps no times, and needs none: it tells a disconnect from a half-close.
func peerState(fd int) (closed bool, waited time.Duration) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		socket := []unix.PollFd{{Fd: int32(fd)}}
		_, _ = unix.Poll(socket, 0) // a failure reports no event
		return socket[0].Revents&unix.POLLHUP != 0, math.MaxInt64
	}
	return info.State != unix.BPF_TCP_ESTABLISHED, time.Duration(info.Last_data_sent) * time.Millisecond
}
