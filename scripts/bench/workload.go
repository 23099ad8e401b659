package main

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
)

// presetKeys is how many keys there are before any load, numbered from 1.
const presetKeys = 1000

// requestTemplate describes a request. Its placeholders are {d} for the digit of a directory, {n} for the
// number of a key, {i} for an index to wait for, and {v} and {w} for two values.
type requestTemplate struct {
	method string
	path   string // below /v2/keys, with its query
	form   string // the body; "" = none
}

// Directories are on the top level, so that they spread over groups.
const keyPath = "/bench-{d}/key-{n}"

func putKey() requestTemplate {
	return requestTemplate{method: "PUT", path: keyPath, form: "value={v}"}
}
func getKey() requestTemplate { return requestTemplate{method: "GET", path: keyPath} }

// workload is a closed-loop load: each connection sends its next request when the last one is
// answered.
type workload struct {
	name  string
	about string // for the report

	cycle []requestTemplate // sent in a loop
	first *requestTemplate  // sent once on each connection, before anything is measured
	keys  keyChoice

	main  bool // gets more rounds, and is measured on the floor too
	sized bool // measured with all value sizes
	wide  bool // measured with all numbers of members and groups
}

// keyChoice says which keys a workload's requests are for.
type keyChoice int

const (
	preset keyChoice = iota // any of the preset keys
	fresh                   // new keys
	own                     // one for each connection
)

// workloads returns the workloads in the order in which they run.
func workloads() []workload {
	put, get := putKey(), getKey()
	lease := requestTemplate{"PUT", keyPath, "value={v}&ttl=60"}
	return []workload{
		{name: "put", cycle: []requestTemplate{put}, main: true, sized: true, wide: true,
			about: "PUT over one of 1,000 keys in 10 directories"},
		{name: "get", cycle: []requestTemplate{get}, main: true, sized: true, wide: true,
			about: "GET of one of 1,000 keys in 10 directories"},
		{name: "quorum-get", cycle: []requestTemplate{{method: "GET", path: keyPath + "?quorum=true"}}, main: true, wide: true,
			about: "The same GET with `quorum=true`"},
		{name: "mixed", cycle: []requestTemplate{get, get, get, get, get, get, get, get, get, put}, wide: true,
			about: "GET, and every tenth request a PUT"},
		{name: "create", cycle: []requestTemplate{put}, keys: fresh,
			about: "PUT of a key that was not there"},
		{name: "cas", keys: own, first: &put,
			cycle: []requestTemplate{{"PUT", keyPath, "value={w}&prevValue={v}"}, {"PUT", keyPath, "value={v}&prevValue={w}"}},
			about: "PUT with `prevValue`, each connection on a key of its own"},
		{name: "post", cycle: []requestTemplate{{"POST", "/queue-{d}", "value={v}"}}, keys: fresh,
			about: "POST into one of 10 directories"},
		{name: "refresh", keys: own, first: &lease,
			cycle: []requestTemplate{{"PUT", keyPath, "ttl=60&refresh=true&prevExist=true"}},
			about: "PUT with `refresh=true`, each connection on a key of its own that has a TTL"},
		{name: "list", cycle: []requestTemplate{{method: "GET", path: "/?recursive=true"}},
			about: "Recursive GET of 1,000 keys"},
	}
}

// numberDigits is the fixed width of numbers in a request, so that they can be changed in place.
const numberDigits = 12

// request is an encoded HTTP request. setKey and setIndex change it in place.
type request struct {
	bytes []byte
	// Offsets in bytes of {d}, {n} and {i}; -1 if absent.
	directory, number, index int
}

// requestTo returns the request to the server at addr, with values of
// valueSize bytes. It is for key 0.
func (s requestTemplate) requestTo(addr string, valueSize int) request {
	var r request
	head := s.method + " /v2/keys" + s.path
	place := func(mark, digits string) int {
		at := strings.Index(head, mark)
		head = strings.Replace(head, mark, digits, 1)
		return at
	}
	// Replace from left to right, because each replacement shifts the offsets after it.
	r.directory = place("{d}", "0")
	r.number = place("{n}", strings.Repeat("0", numberDigits))
	r.index = place("{i}", strings.Repeat("0", numberDigits))
	head += " HTTP/1.1\r\nHost: " + addr + "\r\n"
	body := strings.NewReplacer(
		"{v}", strings.Repeat("v", valueSize),
		"{w}", strings.Repeat("w", valueSize)).Replace(s.form)
	if body != "" {
		head += "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: " + strconv.Itoa(len(body)) + "\r\n"
	}
	r.bytes = []byte(head + "\r\n" + body)
	return r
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

// always picks key n.
func always(n uint64) picker {
	return func() (uint64, bool) { return n, true }
}

// countUp picks the keys from last+1 through end. Several connections may share last.
func countUp(last *atomic.Uint64, end uint64) picker {
	return func() (uint64, bool) {
		n := last.Add(1)
		return n, n <= end
	}
}
