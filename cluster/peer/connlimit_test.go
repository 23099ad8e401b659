package peer

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// Idle connections are evicted, so they cannot lock others out.
func TestIdleConnectionsAreEvicted(t *testing.T) {
	_, b := pair(t)
	var idle []net.Conn
	for range maxHTTPConns + 10 {
		c, err := net.Dial("tcp", b.addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		idle = append(idle, c)
		resp, err := http.Get("http://" + b.addr + "/version") // by then the server has accepted c
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	_ = idle[0].SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := idle[0].Read(make([]byte, 1)); err == nil || strings.Contains(err.Error(), "timeout") {
		t.Errorf("the oldest connection was kept: %v", err)
	}
}

// Requests above maxConcurrent are told to retry.
func TestConcurrentJoinsAreLimited(t *testing.T) {
	entered, leave := make(chan struct{}), make(chan struct{})
	srv := httptest.NewServer(serveJoin(func(context.Context, JoinRequest) (JoinResponse, error) {
		entered <- struct{}{}
		<-leave
		return JoinResponse{Member: 7}, nil
	}))
	defer srv.Close()
	answers := make(chan error, maxConcurrent)
	for range maxConcurrent {
		go func() {
			_, err := new(Dialer).Join(context.Background(), srv.URL, JoinRequest{})
			answers <- err
		}()
		<-entered
	}
	if _, err := new(Dialer).Join(t.Context(), srv.URL, JoinRequest{}); err == nil || !strings.Contains(err.Error(), "try again") {
		t.Errorf("one more: %v", err)
	}
	close(leave)
	for range maxConcurrent {
		if err := <-answers; err != nil {
			t.Error(err)
		}
	}
}

func TestLongRequestsAreRejected(t *testing.T) {
	_, b := pair(t)
	body := `{"peerURLs":["http://` + strings.Repeat("x", maxRequest) + `:1"]}`
	resp, err := http.Post("http://"+b.addr+"/join", "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if line, _ := bufio.NewReader(resp.Body).ReadString('\n'); resp.StatusCode != http.StatusBadRequest {
		t.Errorf("%d %s", resp.StatusCode, line)
	}
}
