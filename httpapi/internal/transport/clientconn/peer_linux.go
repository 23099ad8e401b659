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

// peerSilence returns for how long nothing has come from the other side of a TCP socket, not even an acknowledgement.
func peerSilence(fd int) (silent time.Duration, known bool) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0, false
	}
	return time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond, true
}

// hastenKeepAlive makes a TCP socket send probes by probeAfter and probeInterval. restore undoes that.
func hastenKeepAlive(fd int) (restore func(fd int)) {
	options := []struct{ level, name, value int }{
		{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, int(probeInterval / time.Second)},
		{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, int(probeAfter / time.Second)}, // the silence so far counts
	}
	swap := func(fd int) {
		for i, o := range options { // every TCP socket has them
			options[i].value, _ = unix.GetsockoptInt(fd, o.level, o.name)
			_ = unix.SetsockoptInt(fd, o.level, o.name, o.value)
		}
	}
	swap(fd)
	return swap
}
