package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// bindings holds the values of the templates for one server, learned from its responses. With them a
// step means the same on both servers, although their indexes differ.
type bindings struct {
	members  []identity          // the initial members; requests go to the first
	added    []string            // ids of members added since
	first    uint64              // the first index after the last reset
	modified map[string][]uint64 // the indexes of the events on each key
	names    map[string]string   // the last in-order child made in each directory
	events   []uint64            // the indexes of all events seen
}

func newBindings(members []identity, first uint64) *bindings {
	return &bindings{members: members, first: first, modified: make(map[string][]uint64), names: make(map[string]string)}
}

// learn records an event from a response of this server.
func (m *bindings) learn(method string, event tree) {
	node, ok := event.get("node")
	if !ok {
		return
	}
	key, index := node.text("key"), node.number("modifiedIndex")
	at, known := slices.BinarySearch(m.events, index)
	if index == 0 || known { // a watch repeated a known event
		return
	}
	m.events = slices.Insert(m.events, at, index)
	m.modified[key] = append(m.modified[key], index)
	if method == "POST" {
		i := strings.LastIndexByte(key, '/')
		m.names[key[:i]] = key[i+1:]
	}
}

// unknownIndex stands for an index that no server has reached.
const unknownIndex = 7_777_777_777

// value returns what a template stands for:
//
//	${first}      the first index after the servers were last empty
//	${mod KEY}    modifiedIndex of the last event on KEY
//	${old KEY}    modifiedIndex of the event before that
//	${next KEY}   ${mod KEY} + 1
//	${back N}     index of the event N events before the last one
//	${after N}    ${back N} + 1
//	${last+N}     the last index + N, whether or not an event gets that index
//	${pad last+N} the same as the name of an in-order key: 20 digits
//	${name DIR}   name of the last in-order child of DIR
//	${rep N TEXT} TEXT, N times
//	${member N} ${client N} ${peer N}
//	              member id, client URL, peer URL of the N-th member; the first,
//	              and the one meant without N, is the one that gets the requests
//	${added N}    id of the member added before the last N; ${ADDED N} is the
//	              same in upper case with leading zeros
//
// An unknown value becomes unknownIndex, or a name that no key has.
func (m *bindings) value(template string) string {
	verb, arg, _ := strings.Cut(template, " ")
	switch verb {
	case "first":
		return strconv.FormatUint(m.first, 10)
	case "mod":
		return strconv.FormatUint(m.nth(m.modified[arg], 0), 10)
	case "old":
		return strconv.FormatUint(m.nth(m.modified[arg], 1), 10)
	case "next":
		return strconv.FormatUint(m.nth(m.modified[arg], 0)+1, 10)
	case "back":
		return strconv.FormatUint(m.nth(m.events, atoi(arg)), 10)
	case "after":
		return strconv.FormatUint(m.nth(m.events, atoi(arg))+1, 10)
	case "pad":
		n, _ := strings.CutPrefix(arg, "last+")
		return fmt.Sprintf("%020d", m.nth(m.events, 0)+uint64(atoi(n)))
	case "name":
		if name, ok := m.names[arg]; ok {
			return name
		}
		return "none"
	case "rep":
		n, text, _ := strings.Cut(arg, " ")
		return strings.Repeat(text, atoi(n))
	case "member":
		return m.nthMember(arg).member
	case "client":
		return m.nthMember(arg).client
	case "peer":
		return m.nthMember(arg).peer
	case "added":
		return m.nthAdded(atoi(arg))
	case "ADDED":
		return "000" + strings.ToUpper(m.nthAdded(atoi(arg)))
	}
	if n, ok := strings.CutPrefix(verb, "last+"); ok {
		return strconv.FormatUint(m.nth(m.events, 0)+uint64(atoi(n)), 10)
	}
	return "${" + template + "}"
}

// nth returns the n-th index from the end.
func (m *bindings) nth(indexes []uint64, n int) uint64 {
	if n >= len(indexes) {
		return unknownIndex
	}
	return indexes[len(indexes)-1-n]
}

// anonymize replaces the names, IDs and URLs of members by placeholders, so that responses can be
// compared.
func (m *bindings) anonymize(s string) string {
	var names []string
	for i, id := range m.members {
		n := ""
		if i > 0 {
			n = " " + strconv.Itoa(i+1)
		}
		names = append(names, `"name":"`+id.name+`"`, `"name":"<name`+n+`>"`, id.member, "<member"+n+">", id.client, "<client"+n+">", id.peer, "<peer"+n+">")
	}
	for i, id := range m.added {
		names = append(names, id, "<added "+strconv.Itoa(i+1)+">")
	}
	return strings.NewReplacer(names...).Replace(s)
}
