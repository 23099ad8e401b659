package freeport_test

import (
	"net"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
)

// Without the reservation, some of 400 ports are nearly always the same.
func TestPortIsGivenOnce(t *testing.T) {
	seen := make(map[string]bool)
	for range 400 {
		address := freeport.Address(t)
		if seen[address] {
			t.Fatalf("%s was given twice", address)
		}
		seen[address] = true
	}
}

func TestServerCanStartAndRestart(t *testing.T) {
	address := freeport.Address(t)
	for range 2 {
		if _, err := net.Dial("tcp", address); err == nil {
			t.Fatal("a connection was accepted without a server")
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
	}
}
