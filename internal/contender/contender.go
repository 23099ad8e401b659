// Package contender recognizes the keys with which clients hold or await a lock, an election or a barrier.
//
// Whatever deploys or reverts many keys must leave these alone. Deleting one admits a second holder while the first is
// still at work, and recreating one blocks the others on behalf of a client that has left. Waiters count too, because
// one can become the holder between a read and the write that follows it.
//
// The console cannot ask a member about the keys of a file, so it has a copy of Is in views/value/contender.js.
package contender

import (
	"strconv"
	"strings"
	"time"
)

// What the key ends with that records the last start under "witanctl lock --cooldown". Deleting it lets a job run twice.
const (
	V2Cooldown = "/_cooldown"
	V3Cooldown = ".cooldown"
)

// Is reports whether a key with a value is a contender, or the cooldown mark of a lock. ttl is 0 unless the key
// expires, and lease is 0 in v2.
//
// In v3, etcd's clients and the Lock and Election services name the key after its lease. In v2, the name has the form
// that TTLIn reads.
//
// The rule for v2 decides the result of store.OpCheckDir, so it is part of the log format. To change it, first give
// that operation a copy.
func Is(key string, ttl, lease int64) bool {
	if lease != 0 {
		return strings.HasSuffix(key, strconv.FormatInt(lease, 16)) || strings.HasSuffix(key, V3Cooldown)
	}
	return ttl > 0 && (HasV2Name(key) || strings.HasSuffix(key, V2Cooldown))
}

// HasV2Name reports whether a key is named like a contender of v2. Without a TTL, such a key is an ordinary one.
func HasV2Name(key string) bool { return TTLIn(key[strings.LastIndexByte(key, '/')+1:]) > 0 }

// TTLIn returns the TTL in the ID of a v2 lease, such as "K3XQ…-15s", or 0 for any other text. More may follow the ID.
func TTLIn(id string) time.Duration {
	const randomLength = 26 // of rand.Text
	random, rest, _ := strings.Cut(id, "-")
	digits, _, found := strings.Cut(rest, "s")
	seconds, err := strconv.ParseUint(digits, 10, 32)
	if !found || err != nil || len(random) < randomLength {
		return 0
	}
	return time.Duration(seconds) * time.Second
}
