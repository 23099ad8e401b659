package token

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/v3auth"
)

// A removed member keeps the TokenKey. New passwords must leave it no user to sign for.
func TestSimpleTokenNeedsAPassword(t *testing.T) {
	t.Parallel()
	table := &v3auth.Table{Enabled: true, TokenKey: []byte("key"), Users: map[string]v3auth.User{"alice": {Hash: "hash"}, "app": {NoPassword: true}}}
	for user, want := range map[string]bool{"alice": true, "app": false, "added-later": false} {
		token := encodeSimple(table, claims{user: user}, time.Now().Unix())
		if _, ok := (simple{simpleLife}).parse(table, token, time.Now()); ok != want {
			t.Errorf("the token of %s is accepted: %t", user, ok)
		}
	}
}
