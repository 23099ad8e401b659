package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestV3Templates(t *testing.T) {
	s := &v3side{members: []identity{{name: "m2", member: "77", peer: "http://p"}}, leases: []string{"123"}}
	got := s.expand(request{body: `'a' <2*'b'> ${bytes 3} ${rev -1} ${oldest 1} ${member 0} ${peer 0} ${lease 0}`}, revisions{present: 9, oldest: 4}).body
	if want := `"YQ==" "Yg==","Yg==" AAAA 8 5 77 http://p 123`; got != want {
		t.Errorf("expanded to %s, want %s", got, want)
	}
	got = s.anonymize(request{target: "/v3/lease/leases"},
		`{"header":{"cluster_id":"5","member_id":"77","revision":"3","raft_term":"2"},"leases":[{"ID":"9"},{"ID":"123"}]}`)
	if want := `{"header":{"cluster_id":"…","member_id":"${member 0}","revision":"3","raft_term":"…"},"leases":[{"ID":"${lease 0}"},{"ID":"9"}]}`; got != want {
		t.Errorf("anonymized to %s, want %s", got, want)
	}
}

// A step that gRPC cannot express is skipped there, so a wrong generator would go unnoticed.
func TestV3GeneratorWritesValidMessages(t *testing.T) {
	for seed := range uint64(2) {
		generated := generateV3(seed, 1)
		parsed, err := parseScript("", render(generated.steps))
		if err != nil || render(parsed.steps) != render(generateV3(seed, 1).steps) {
			t.Fatalf("seed %d is not the same when it is printed and read: %v", seed, err)
		}
		for _, s := range append(parsed.steps, generateV3Auth(seed, 300).steps...) {
			s.req = new(v3side).expand(s.req, revisions{})
			if _, err := decodeRequest(s.req); err != nil && s.req.target != "" {
				t.Errorf("%s: %v", s, err)
			}
		}
	}
}

func TestV3Transcript(t *testing.T) {
	created := `{"result":{"header":{"revision":"1"},"created":true}}`
	response := func(rest string, revisions ...int) string {
		var events []string
		for _, r := range revisions {
			events = append(events, fmt.Sprintf(`{"kv":{"mod_revision":"%d"}}`, r))
		}
		return `{"result":{"header":{"revision":"3"},` + rest + `"events":[` + strings.Join(events, ",") + `]}}`
	}
	want := transcript([]string{created, response("", 2, 2, 3)})
	for name, tt := range map[string]struct {
		messages []string
		same     bool
	}{
		"packed otherwise":    {[]string{created, response("", 2, 2), response("", 3)}, true},
		"in fragments":        {[]string{created, response(`"fragment":true,`, 2), response("", 2, 3)}, true},
		"a revision is cut":   {[]string{created, response("", 2), response("", 2, 3)}, false},
		"an event is missing": {[]string{created, response("", 2, 3)}, false},
		"out of order":        {[]string{created, response("", 3, 2, 2)}, false},
		"before created":      {[]string{response("", 2, 2, 3), created}, false},
		"another watch":       {[]string{created, response(`"watch_id":"1",`, 2, 2, 3)}, false},
		"ended":               {[]string{created, response("", 2, 2, 3), `{"error":"EOF"}`}, false},
	} {
		if got := transcript(tt.messages); (got == want) != tt.same {
			t.Errorf("%s:\n%s\nagainst\n%s", name, got, want)
		}
	}
}

// The deviation must not hide a transaction that witan rejects without cause.
func TestV3HiddenDuplicates(t *testing.T) {
	const put, del = `{"request_put":{"key":'b'}}`, `{"request_delete_range":{"key":'b'}}`
	open := func(from string) string {
		return `{"request_delete_range":{"key":'` + from + "',\"range_end\":'\x00'}}"
	}
	inner := func(success, failure string) string {
		return `{"request_txn":{"success":[` + success + `],"failure":[` + failure + `]}}`
	}
	for ops, want := range map[string]bool{
		open("a") + "," + put:                 true,
		open("c") + "," + put:                 false,
		del + "," + put:                       false, // etcd sees it
		inner(put, "") + "," + inner("", del): true,
		inner(put, del):                       false,
		inner(put+","+open("b"), ""):          true,
	} {
		r := new(v3side).expand(request{target: pathTxn, body: `{"success":[` + ops + `]}`}, revisions{})
		if got := rejectHiddenDuplicate(&exchange{reqs: [2]request{r, r}}); got != want {
			t.Errorf("%s: %t", ops, got)
		}
	}
}
