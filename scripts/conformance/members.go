package main

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	membersPrefix = "/v2/members"
	machinesPath  = "/v2/machines"
)

// learnMember records the ID of an added member. IDs depend on the time, so they differ between the
// servers.
func (m *bindings) learnMember(method string, a response) {
	if method != "POST" || a.status != 201 {
		return
	}
	if t, err := a.tree(); err == nil {
		m.added = append(m.added, t.text("id"))
	}
}

// nthMember returns one of the members that the cluster began with, counted from 1.
func (m *bindings) nthMember(n string) identity {
	if n == "" {
		return m.members[0]
	}
	if i := atoi(n); i >= 1 && i <= len(m.members) {
		return m.members[i-1]
	}
	return identity{name: "none", member: "none", client: "none", peer: "none"}
}

// nthAdded returns the ID of an added member; 0 is the last one added.
func (m *bindings) nthAdded(n int) string {
	if n >= len(m.added) {
		return "none"
	}
	return m.added[len(m.added)-1-n]
}

// memberPause is the pause before a membership change. etcd's leader finishes a change shortly
// after it has responded to it. It drops a change that arrives earlier, and that client waits for 7 s.
const memberPause = 50 * time.Millisecond

// settleMembers waits for memberPause if the clusters have several members.
func (p *pair) settleMembers() {
	if len(p.sides[left].members) > 1 {
		time.Sleep(memberPause)
	}
}

// A membership change that fails after more than lostChange was dropped by etcd's leader. On a slow
// machine this happens in spite of memberPause.
const lostChange = 6 * time.Second

func wasLost(a response, sent time.Time) bool {
	return a.status == 500 && time.Since(sent) > lostChange
}

// changeMembers sends a membership change to both servers, and to etcd once
// more if it was lost there.
func (p *pair) changeMembers(reqs [2]request) [2]response {
	p.settleMembers()
	begun := time.Now()
	responses := p.both(reqs)
	if wasLost(responses[left], begun) {
		responses[left] = p.sides[left].do(reqs[left])
	}
	return responses
}

// repair sends each server the requests that make the two equal again. A request may be a membership
// change, so etcd gets it once more if it was lost there.
func (p *pair) repair(reqs [2][]request) {
	p.settleMembers()
	for i, s := range p.sides {
		for _, r := range reqs[i] {
			begun := time.Now()
			if a := s.do(r); i == left && wasLost(a, begun) {
				s.do(r)
			}
		}
	}
}

// members compares responses of /v2/members. IDs differ between the servers, so they are replaced by
// placeholders, and lists are sorted again.
func (p *pair) members(c *comparer, method, l, r string) {
	bodies := [2]string{l, r}
	for i, s := range p.sides {
		if method == "POST" {
			// The new ID is not known yet, so only its format is checked.
			bodies[i] = maskNewID(c, bodies[i])
		}
		bodies[i] = s.bindings.anonymize(sortMembers(c, bodies[i], s.bindings))
	}
	c.bodies(bodies[left], bodies[right])
}

// maskNewID checks and replaces the id of a member that was just added.
func maskNewID(c *comparer, body string) string {
	t, err := parseTree(strings.TrimSuffix(body, "\n"))
	id := t.text("id")
	if err != nil || id == "" {
		return body
	}
	if n, err := strconv.ParseUint(id, 16, 64); err != nil || strconv.FormatUint(n, 16) != id {
		c.add("body:id", "%q is not lower-case hex", id)
	}
	return strings.Replace(body, id, "<new>", 1)
}

// sortMembers checks that a list of members is sorted by ID, and returns it sorted by peer URLs.
func sortMembers(c *comparer, body string, m *bindings) string {
	t, err := parseTree(strings.TrimSuffix(body, "\n"))
	list, ok := t.get("members")
	if err != nil || !ok {
		return body
	}
	if !slices.IsSortedFunc(list.items, func(a, b tree) int { return compareIDs(a.text("id"), b.text("id")) }) {
		c.add("body:members", "not in the order of ids: %s", clip(body))
	}
	slices.SortFunc(list.items, func(a, b tree) int {
		return strings.Compare(m.anonymize(urls(a)), m.anonymize(urls(b)))
	})
	return t.String() + body[len(strings.TrimSuffix(body, "\n")):]
}

func compareIDs(a, b string) int {
	if d := len(a) - len(b); d != 0 {
		return d // IDs have no leading zeros
	}
	return strings.Compare(a, b)
}

func urls(member tree) string {
	u, _ := member.get("peerURLs")
	return u.String()
}

// machines compares two lists of client URLs, each of which must be sorted.
func (p *pair) machines(c *comparer, l, r string) {
	lists := [2][]string{strings.Split(l, ", "), strings.Split(r, ", ")}
	for i, s := range p.sides {
		if !slices.IsSorted(lists[i]) {
			c.add("body:text", "%s: not sorted: %v", s.name, lists[i])
		}
		for j, u := range lists[i] {
			lists[i][j] = s.bindings.anonymize(u)
		}
		slices.Sort(lists[i])
	}
	if !slices.Equal(lists[left], lists[right]) {
		c.add("body:text", "%q against %q", lists[left], lists[right])
	}
}

// memberDeviations are differences in which membership changes are rejected, and with which message.
func memberDeviations() []deviation {
	return []deviation{{
		name: "reason-told", where: "docs/internals/v2-contract.md §4.1",
		why:      "a refused membership change tells the reason; etcd says Internal Server Error",
		explains: tellsReason,
	}, {
		name: "body-types", where: "docs/internals/v2-contract.md §4.1",
		why: "a body of the wrong JSON type is refused with what it should look like; etcd's text is about Go",
		explains: func(x *exchange, d difference) bool {
			return ofMembers(x) && d.class == "body:message" && strings.HasPrefix(messageOf(x.responses[left]), "json: cannot unmarshal ") &&
				strings.HasPrefix(messageOf(x.responses[right]), "unexpected JSON ")
		},
	}, {
		name: "peer-urls-once", where: "docs/internals/v2-contract.md §4.1",
		why: "a peer URL given twice is kept once",
		explains: func(x *exchange, d difference) bool {
			return ofMembers(x) && x.reqs[left].method == "POST" && d.class == "body:peerURLs" &&
				slices.Equal(slices.Compact(peerURLs(x.responses[left])), peerURLs(x.responses[right]))
		},
	}, {
		name: "peer-urls-of-use", where: "docs/internals/v2-contract.md §4.1",
		why:   "peer URLs where no member could be reached (unix sockets), more than 16 of them, and bodies over 64 KiB, are refused; etcd takes them",
		amend: amendMember,
	}}
}

func ofMembers(x *exchange) bool { return strings.HasPrefix(x.reqs[left].path(), membersPrefix) }

// tellsReason recognizes witan's specific messages where etcd says "Internal Server Error".
func tellsReason(x *exchange, d difference) bool {
	l, r := x.responses[left], x.responses[right]
	if !ofMembers(x) || d.class != "body:message" || r.status != 500 || messageOf(l) != "Internal Server Error" {
		return false
	}
	return strings.HasPrefix(messageOf(r), "etcdserver: re-configuration failed: ") ||
		strings.HasPrefix(messageOf(r), "Member permanently removed: ")
}

// amendMember recognizes witan's rejection of a member that etcd has added, and removes the member
// from etcd.
func amendMember(x *exchange) (amendment, bool) {
	l, r := x.responses[left], x.responses[right]
	if !ofMembers(x) || x.reqs[left].method != "POST" || l.status != 201 || r.status != 400 && r.status != 413 {
		return amendment{}, false
	}
	ours := []string{
		"members are added and updated with http or https, ", "URL must have a host and a port ", "URL must not have an IPv6 zone, ",
		"URL must be http://HOST:PORT and no more: ", "the body is longer than ", "a member has at most ", "URL must have a host of at most ",
	}
	if !slices.ContainsFunc(ours, func(start string) bool { return strings.HasPrefix(messageOf(r), start) }) {
		return amendment{}, false
	}
	t, err := l.tree()
	if err != nil {
		return amendment{}, false
	}
	remove := request{method: "DELETE", target: membersPrefix + "/" + t.text("id")}
	return amendment{skip: true, repair: [2][]request{left: {remove}}}, true
}

// messageOf returns the message of a response outside the key space, or "".
func messageOf(a response) string {
	t, _ := parseTree(string(a.body))
	return t.text("message")
}

func peerURLs(a response) (all []string) {
	t, _ := a.tree()
	list, _ := t.get("peerURLs")
	for _, item := range list.items {
		all = append(all, item.raw)
	}
	return all
}
