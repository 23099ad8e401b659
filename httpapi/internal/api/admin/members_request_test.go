package admin

import (
	"slices"
	"testing"

	"github.com/go-playground/validator/v10"

	"github.com/witan-kv/witan/cluster"
)

// FuzzMembersJSON checks that only URLs that every member accepts are proposed.
func FuzzMembersJSON(f *testing.F) {
	for _, seed := range []string{`{"peerURLs":["http://b:2380"," https://[::1]:1"]}`, `{"peerURLs":[null]}`, `{"peerURLs":"x"}`, `null`, `{`} {
		f.Add([]byte(seed))
	}
	s := Server{validator: validator.New()}
	f.Fuzz(func(t *testing.T, body []byte) {
		urls, err := s.parsePeerURLs(body)
		if err == nil && (len(urls) == 0 || !slices.IsSorted(urls)) {
			t.Fatalf("%q", urls)
		}
		for _, u := range urls {
			if _, err := cluster.ParsePeerURLs([]string{u}); err != nil {
				t.Fatal(err)
			}
		}
	})
}
