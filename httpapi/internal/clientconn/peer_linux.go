package clientconn

import (
	"time"

	"golang.org/x/sys/unix"
)

// peerState reports whether the other side of a TCP socket has closed or reset it, even behind unread bytes, and
// for how long that side has been sent nothing. For a new connection that is its age.
func peerState(fd int) (closed bool, waited time.Duration) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return false, 0
	}
	return info.State != unix.BPF_TCP_ESTABLISHED, time.Duration(info.Last_data_sent) * time.Millisecond
}
