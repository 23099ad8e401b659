// Package clusterkey is the file cluster.key: one certificate authority (CA) for peers and one for
// clients, with their private keys. Every member has a copy and signs its own certificates, so no
// certificate depends on a quorum or on an operator.
//
// A rotation has two steps. After [Key.Rotate] new CAs sign, the previous CAs are still trusted, and
// each chain has a cross-certificate from the previous CA. Such a key therefore works both with the
// key before it and with the key after [Key.Finish], which trusts only the new CAs.
//
// docs/security.md describes the key for operators.
package clusterkey

import (
	"crypto/rand"
	"errors"
	"fmt"
)

// Key is the content of a key file. It is immutable.
type Key struct {
	Generation     int // 1, plus the number of rotations
	Peers, Clients *CA
}

// New returns the key of a new cluster.
func New() (*Key, error) { return new(Key).successor() }

// Rotating reports whether the previous generation is still trusted.
func (k *Key) Rotating() bool { return k.Peers.previous != nil }

// Rotate returns the next generation, which still trusts k.
func (k *Key) Rotate() (*Key, error) {
	if k.Rotating() {
		return nil, fmt.Errorf("the rotation to generation %d is not finished", k.Generation)
	}
	return k.successor()
}

// Finish returns k without its trust in the previous generation.
func (k *Key) Finish() (*Key, error) {
	if !k.Rotating() {
		return nil, errors.New("no rotation has begun")
	}
	alone := func(ca *CA) *CA { return &CA{cert: ca.cert, key: ca.key} }
	return &Key{Generation: k.Generation, Peers: alone(k.Peers), Clients: alone(k.Clients)}, nil
}

func (k *Key) successor() (_ *Key, err error) {
	next := &Key{Generation: k.Generation + 1}
	// Trust stores find a CA by its name, so the names of two clusters must differ.
	suffix := fmt.Sprintf(" CA %s generation %d", rand.Text()[:8], next.Generation)
	if next.Peers, err = newCA("witan peer"+suffix, k.Peers); err != nil {
		return nil, err
	}
	if next.Clients, err = newCA("witan client"+suffix, k.Clients); err != nil {
		return nil, err
	}
	return next, nil
}
