package main

import (
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
)

// requestTemplate describes a request. Its placeholders are {d} for the digit of a directory, {n} for
// the number of a key, {i} for an index to wait for, {c} for the port of the connection, and {v} for
// a value.
type requestTemplate struct {
	method string
	path   string // below /v2/keys, with its query
	form   string // the body; "" = none
}

// Directories are on the top level, so that they spread over groups.
const keyPath = "/bench-{d}/key-{n}"

func put(path string) requestTemplate { return requestTemplate{"PUT", path, "value={v}"} }
func get(path string) requestTemplate { return requestTemplate{method: "GET", path: path} }

// numberDigits is the fixed width of numbers in a request, so that they can be changed in place.
const numberDigits = 12

// request is an encoded HTTP request. setKey and setIndex change it in place.
type request struct {
	bytes []byte
	// Offsets in bytes of {d}, {n} and {i}; -1 if absent.
	directory, number, index int
}

// requestOn returns the request for conn, with values of valueSize bytes. It is for key 0.
func (s requestTemplate) requestOn(conn net.Conn, valueSize int) request {
	var r request
	head := s.method + " /v2/keys" + strings.Replace(s.path, "{c}", portOf(conn), 1)
	place := func(mark, digits string) int {
		at := strings.Index(head, mark)
		head = strings.Replace(head, mark, digits, 1)
		return at
	}
	// Replace from left to right, because each replacement shifts the offsets after it.
	r.directory = place("{d}", "0")
	r.number = place("{n}", strings.Repeat("0", numberDigits))
	r.index = place("{i}", strings.Repeat("0", numberDigits))
	body := strings.Replace(s.form, "{v}", randomValue(valueSize), 1)
	r.bytes = encode(conn, head, "application/x-www-form-urlencoded", body)
	return r
}

// portOf returns the local port of conn, which tells it from the other connections.
func portOf(conn net.Conn) string {
	_, port, _ := strings.Cut(conn.LocalAddr().String(), ":")
	return port
}

// randomValue returns n random characters that need no escaping. A compressor gains little on them.
func randomValue(n int) string {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	value := make([]byte, n)
	for i := range value {
		value[i] = alphabet[rand.Uint64()%uint64(len(alphabet))]
	}
	return string(value)
}

// encode returns a request for conn. head is its method and target.
func encode(conn net.Conn, head, contentType, body string) []byte {
	head += " HTTP/1.1\r\nHost: " + conn.RemoteAddr().String() + "\r\n"
	if body != "" {
		head += "Content-Type: " + contentType + "\r\nContent-Length: " + strconv.Itoa(len(body)) + "\r\n"
	}
	return []byte(head + "\r\n" + body)
}

// setKey makes r a request for key n, which lies in directory n mod 10.
func (r request) setKey(n uint64) {
	if r.directory >= 0 {
		r.bytes[r.directory] = '0' + byte(n%10)
	}
	if r.number >= 0 {
		r.setDigits(r.number, n)
	}
}

// setIndex makes r wait for index n.
func (r request) setIndex(n uint64) { r.setDigits(r.index, n) }

func (r request) setDigits(at int, n uint64) {
	for i := at + numberDigits - 1; i >= at; i-- {
		r.bytes[i] = '0' + byte(n%10)
		n /= 10
	}
}

// picker chooses the key of a connection's next request. more is false when no key is left.
type picker func() (key uint64, more bool)

// anyOf picks keys 1 to n at random, the same ones for the same seed.
func anyOf(n, seed uint64) picker {
	random := rand.New(rand.NewPCG(seed, n))
	return func() (uint64, bool) { return 1 + random.Uint64N(n), true }
}

// countUp picks the keys from last+1 through end. Several connections may share last.
func countUp(last *atomic.Uint64, end uint64) picker {
	return func() (uint64, bool) {
		n := last.Add(1)
		return n, n <= end
	}
}
