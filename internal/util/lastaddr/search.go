package lastaddr

import (
	"cmp"
	"context"
	"net"
	"time"
)

// Verify runs a handshake on a connection, which it then owns. found says that the wanted host is at the other
// end, even if that host has responded with an error. If found is false, err says why.
type Verify func(conn net.Conn) (found bool, err error)

// Search looks for the host of a HOST:PORT. It tries the name first, and all hints once that has failed or is slow.
// It returns the result of the handshake that has found the host. Otherwise it returns the error of the name, because
// whoever responds at a mere hint says nothing about the host.
//
// Connections are opened concurrently, each within timeout, since an abandoned address drops packets. Handshakes
// run in turn in the caller's goroutine, so the host never receives a request twice.
func (c *Cache) Search(ctx context.Context, name string, timeout time.Duration, dial DialFunc, verify Verify) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &search{
		cache: c, name: name, timeout: timeout, dial: dial, verify: verify,
		dialed: make(chan attempt), pending: map[string]bool{}, tried: map[string]uint64{}, wrong: map[string]error{},
	}
	s.connect(ctx, name)
	return s.run(ctx)
}

// search is the state of one call of Search.
type search struct {
	cache   *Cache
	name    string
	timeout time.Duration
	dial    DialFunc
	verify  Verify

	dialed  chan attempt
	pending map[string]bool   // the addresses that are being dialed
	tried   map[string]uint64 // the serial number with which each hint was last dialed
	wrong   map[string]error  // the failed handshakes, by remote address
}

// attempt is the outcome of one dial.
type attempt struct {
	result
	address string
}

func (s *search) run(ctx context.Context) error {
	var nameErr error
	var news <-chan struct{}
	late := time.After(headStart)
	closing := time.Now().Add(s.timeout)
	for len(s.pending) > 0 {
		select {
		case <-ctx.Done():
			return cmp.Or[error](nameErr, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()})
		case <-late:
			news = s.tryHints(ctx)
		case <-news: // the host may have just called, while the dials wait at its former addresses
			news = nil
			if time.Now().Before(closing) {
				news = s.tryHints(ctx)
			}
		case a := <-s.dialed:
			found, err := s.examine(a)
			if found {
				return err
			}
			if a.address == s.name {
				nameErr = err
				news = s.tryHints(ctx)
			}
		}
	}
	s.cache.noteMissing(s.name)
	return nameErr
}

// tryHints dials the hints that are new or were repeated. The channel is closed when there are more.
func (s *search) tryHints(ctx context.Context) <-chan struct{} {
	hints, news := s.cache.hintsFor(s.name)
	for _, h := range hints {
		serial, tried := s.tried[h.address]
		if s.pending[h.address] || tried && serial >= h.serial {
			continue
		}
		if tried {
			delete(s.wrong, h.address)
		}
		s.tried[h.address] = h.serial
		if s.wrong[h.address] == nil {
			s.connect(ctx, h.address)
		}
	}
	return news
}

func (s *search) connect(ctx context.Context, address string) {
	s.pending[address] = true
	go func() {
		limited, cancel := context.WithTimeout(ctx, s.timeout)
		defer cancel()
		conn, err := s.cache.Dial(limited, address, s.dial)
		select {
		case s.dialed <- attempt{result{conn, err}, address}:
		case <-ctx.Done():
			if err == nil {
				conn.Close()
			}
		}
	}()
}

func (s *search) examine(a attempt) (found bool, err error) {
	delete(s.pending, a.address)
	if a.err != nil {
		return false, a.err
	}
	remote := a.conn.RemoteAddr().String()
	if err := s.wrong[remote]; err != nil {
		a.conn.Close()
		return false, err
	}
	found, err = s.verify(a.conn)
	if found {
		s.cache.noteFound(s.name, remote)
	} else {
		s.wrong[remote] = err
	}
	return found, err
}
