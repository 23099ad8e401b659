package clientconn

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// serveBufferedConn serves one unbuffered in-memory connection and returns its client end. A write
// there blocks until the server reads.
func serveBufferedConn(t *testing.T, h http.HandlerFunc) net.Conn {
	t.Helper()
	client, server := net.Pipe()
	l := NewListener()
	s := &http.Server{Handler: h}
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	l.conns <- &bufferedConn{Conn: server}
	t.Cleanup(func() {
		_ = client.Close()
		_ = s.Close()
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
	_ = client.SetDeadline(time.Now().Add(time.Minute))
	return client
}

func mustWrite(t *testing.T, c net.Conn, text string) {
	t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		t.Fatal(err)
	}
}

// A one-byte read that fills net/http's buffer is not mistaken for the background read.
func TestBufferedConnLongHeader(t *testing.T) {
	c := serveBufferedConn(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.Header.Get("X-Long")) })
	answers := bufio.NewReader(c)
	for range 2 {
		const buffer, line = 4096, "X-Long: "
		long := strings.Repeat("l", 2*buffer)
		mustWrite(t, c, "GET / HTTP/1.1\r\nHost: x\r\n"+line)
		mustWrite(t, c, long[:buffer-1-len(line)])
		mustWrite(t, c, long[buffer-1-len(line):]+"\r\n\r\n")
		r, err := http.ReadResponse(answers, nil)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(r.Body)
		if err != nil || string(body) != long {
			t.Fatalf("%d bytes came back, %v", len(body), err)
		}
	}
}

// The connection is not read while a handler runs.
func TestBufferedConnSkipsBackgroundRead(t *testing.T) {
	begun, end := make(chan bool), make(chan bool)
	c := serveBufferedConn(t, func(http.ResponseWriter, *http.Request) {
		begun <- true
		<-end
	})
	const request = "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbody"
	answers := bufio.NewReader(c)
	mustWrite(t, c, request)
	for range 3 {
		<-begun
		_ = c.SetWriteDeadline(time.Now().Add(20 * time.Millisecond))
		if n, err := io.WriteString(c, request); n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%d bytes were read while a request was served, %v", n, err)
		}
		_ = c.SetWriteDeadline(time.Now().Add(time.Minute))
		end <- true
		if r, err := http.ReadResponse(answers, nil); err != nil || r.StatusCode != http.StatusOK {
			t.Fatal(r, err)
		}
		mustWrite(t, c, request)
	}
	<-begun
	end <- true
}

// The last deadline counts, whatever the timer was set to before.
func TestBufferedConnDeadlines(t *testing.T) {
	past, never := time.Unix(1, 0), time.Time{}
	in := func(d time.Duration) time.Time { return time.Now().Add(d) }
	for _, tt := range []struct {
		name      string
		deadlines []time.Time
		late      bool
	}{
		{"none", nil, false},
		{"past", []time.Time{past}, true},
		{"past, never", []time.Time{past, never}, false},
		{"past, later", []time.Time{past, in(time.Minute)}, false},
		{"later, past", []time.Time{in(time.Minute), past}, true},
		{"later, never, past", []time.Time{in(time.Minute), never, past}, true},
		{"past, never, soon", []time.Time{past, never, in(20 * time.Millisecond)}, true},
		{"soon, later", []time.Time{in(10 * time.Millisecond), in(30 * time.Millisecond)}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			client, server := net.Pipe()
			defer client.Close()
			r := &bufferedConn{Conn: server}
			defer r.Close()
			say := func(text string) { _, _ = io.WriteString(client, text) }
			last := never
			for _, last = range tt.deadlines {
				if err := r.SetReadDeadline(last); err != nil {
					t.Fatal(err)
				}
			}
			if !tt.late {
				go say("ab")
			}
			n, err := r.Read(make([]byte, 2))
			switch {
			case !tt.late && (n != 2 || err != nil):
				t.Errorf("read %d bytes, %v", n, err)
			case tt.late && !errors.Is(err, os.ErrDeadlineExceeded):
				t.Errorf("read %d bytes, %v, although it was late", n, err)
			case tt.late && time.Now().Before(last):
				t.Error("late before it was")
			}
			if err := r.SetDeadline(never); err != nil {
				t.Fatal(err)
			}
			if tt.late {
				go say("cd")
				if n, err := io.ReadFull(r.Conn, make([]byte, 2)); err != nil {
					t.Errorf("who took it over read %d bytes, %v", n, err)
				}
			}
		})
	}
}

// A deadline that is set during a read interrupts it.
func TestBufferedConnDeadlineWhileReading(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	r := &bufferedConn{Conn: server}
	defer r.Close()
	_ = r.SetReadDeadline(time.Now().Add(time.Minute))
	ended := make(chan error)
	for range 3 {
		go func() {
			_, err := r.Read(make([]byte, 2))
			ended <- err
		}()
		poll.Until(t, "the read has begun", r.isReading)
		_ = r.SetReadDeadline(time.Unix(1, 0))
		if err := <-ended; !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal(err)
		}
		_ = r.SetReadDeadline(time.Time{})
	}
}

func (c *bufferedConn) isReading() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reading
}
