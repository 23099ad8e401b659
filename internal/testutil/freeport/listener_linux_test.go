package freeport

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

// The copy of the descriptor stands for a child process between its fork and its exec.
func TestPortIsFreeWhileAChildHoldsTheListener(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := l.File()
	if err != nil {
		t.Fatal(err)
	}
	defer inherited.Close()
	address, release, err := reserve(l)
	if err != nil {
		t.Fatal(err)
	}
	defer release()

	if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a connection was not refused: %v", err)
	}
	server, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server.Close()
}
