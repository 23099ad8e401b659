package proposal

import (
	"context"
	"testing"
)

type authAt uint64

func (a authAt) LocalVersion() (uint64, bool)                   { return uint64(a), true }
func (a authAt) CurrentVersion(context.Context) (uint64, error) { return uint64(a), nil }

// The Proposer has no replica, so it would panic if it proposed one of these.
func TestPostsThatAreNotProposed(t *testing.T) {
	p := &Proposer[int, int]{auth: authAt(5)}
	for name, c := range map[string]struct {
		post      []byte
		malformed bool
	}{
		"permitted by older users": {[]byte{postEntry, 4 + 1, 'x'}, false},
		"empty":                    {nil, true},
		"no entry":                 {[]byte{postEntry, 0}, true},
		"unknown kind":             {[]byte{99, 0, 'x'}, true},
		"short outcome":            {[]byte{postOutcome, 1}, true},
	} {
		if err := p.Receive(2, c.post, func([]byte) error { return nil }); (err != nil) != c.malformed {
			t.Errorf("%s: %v", name, err)
		}
	}
}
