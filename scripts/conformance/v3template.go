package main

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// v3side is one server with what its responses have told. Templates stand for these values:
//
//	'text'        the text in base64, as a JSON string
//	<N*text>      the text N times, with commas
//	${bytes N}    N bytes in base64, without quotes
//	${rev N}      the present revision plus N, which may be negative
//	${oldest N}   the revision of the last compaction plus N
//	${member N}   the ID of a member: 0 is the one that is asked, and added ones come last
//	${peer N}     the peer URL of an initial member
//	${spare N}    a URL that is reserved, but where nothing listens; N is 0 or 1
//	${lease N}    a lease ID that the server has chosen
//	${token NAME} in a header: the last token that a user was given
type v3side struct {
	transport
	members []identity
	leases  []string
	spares  []string
	tokens  map[string]string // by user
}

// revisions are the same on both sides.
type revisions struct{ present, oldest int64 }

var (
	repetition = regexp.MustCompile(`<(\d+)\*([^>]*)>`)
	quoted     = regexp.MustCompile(`'[^']*'`)
)

// expand returns r as it goes to this server.
func (s *v3side) expand(r request, at revisions) request {
	r.body = repetition.ReplaceAllStringFunc(r.body, func(template string) string {
		m := repetition.FindStringSubmatch(template)
		return strings.Join(slices.Repeat(m[2:], atoi(m[1])), ",")
	})
	r.body = quoted.ReplaceAllStringFunc(r.body, func(text string) string {
		return `"` + base64.StdEncoding.EncodeToString([]byte(strings.Trim(text, "'"))) + `"`
	})
	return r.expand(func(template string) string {
		name, arg, _ := strings.Cut(template, " ")
		switch n := atoi(arg); {
		case name == "token":
			return cmp.Or(s.tokens[arg], "invalid") // the user has not logged in
		case name == "rev":
			return fmt.Sprint(at.present + int64(n))
		case name == "oldest":
			return fmt.Sprint(at.oldest + int64(n))
		case n < 0:
		case name == "bytes":
			return base64.StdEncoding.EncodeToString(make([]byte, n))
		case name == "member" && n < len(s.members):
			return s.members[n].member
		case name == "peer" && n < len(s.members):
			return s.members[n].peer
		case name == "spare" && n < len(s.spares):
			return s.spares[n]
		case name == "lease" && n < len(s.leases):
			return s.leases[n]
		}
		return "1" // after a difference, or in a shrunk script
	})
}

// nobody is the caller without credentials.
const nobody = "nobody"

// credentialsOf returns the header lines of a caller.
func credentialsOf(user string) []string {
	if user == nobody {
		return nil
	}
	return []string{"Authorization: ${token " + user + "}"}
}

// learn records the IDs and tokens that the server has chosen.
func (s *v3side) learn(r request, a response) {
	switch r.path() {
	case "/v3/cluster/member/add":
		t, _ := a.tree()
		if added, ok := t.get("member"); ok {
			s.members = append(s.members, identity{member: added.text("ID")})
		}
	case pathAuthenticate:
		var login struct{ Name, Token string }
		if json.Unmarshal([]byte(r.body), &login) == nil && json.Unmarshal(a.body, &login) == nil && login.Token != "" {
			s.tokens[login.Name] = login.Token
		}
	case "/v3/lease/grant":
		t, _ := a.tree()
		if id := t.text("ID"); id != "" && id[0] != '-' && !strings.Contains(r.body, `"ID"`) {
			s.leases = append(s.leases, id)
		}
	}
}

// ownValues matches the fields that only have to be present and not zero.
var ownValues = regexp.MustCompile(`"(cluster_id|raft_term|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse|hash)":"?[1-9]\d*"?|"(token)":"[^"]+"`)

// patchVersion matches the server's version in a status. witan's stays as its manual shows it, while etcd's rises.
var patchVersion = regexp.MustCompile(`("version":"\d+\.\d+)\.\d+"`)

// anonymize replaces what differs between two equal servers by placeholders, and sorts the lists that have no order.
func (s *v3side) anonymize(r request, body string) string {
	var pairs []string
	for i, m := range s.members {
		for what, value := range map[string]string{"member": m.member, "name": m.name, "client": m.client, "peer": m.peer} {
			if value != "" {
				pairs = append(pairs, `"`+value+`"`, fmt.Sprintf(`"${%s %d}"`, what, i))
			}
		}
	}
	for i, id := range s.leases {
		pairs = append(pairs, `"`+id+`"`, fmt.Sprintf(`"${lease %d}"`, i))
	}
	body = ownValues.ReplaceAllString(strings.NewReplacer(pairs...).Replace(body), `"$1$2":"…"`)
	body = patchVersion.ReplaceAllString(body, `$1.…"`)
	if strings.Contains(r.path(), "/kv/") && !strings.Contains(r.path(), "/lease/") {
		return body
	}
	t, err := parseTree(body)
	if err != nil {
		return body
	}
	for _, name := range []string{"members", "leases", "keys", "alarms"} {
		list, _ := t.get(name)
		slices.SortFunc(list.items, func(a, b tree) int { return strings.Compare(a.String(), b.String()) })
	}
	return t.String()
}
