package token

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/v3auth"
)

const alice = "alice.\n\u00e9"

func apply(t *testing.T, table *v3auth.Table, commands ...v3auth.Command) *v3auth.Table {
	t.Helper()
	for _, c := range commands {
		var err error
		if table, err = table.Apply(&c); err != nil {
			t.Fatal(err)
		}
	}
	return table
}

func sample(t *testing.T) *v3auth.Table {
	t.Helper()
	return apply(t, new(v3auth.Table),
		v3auth.Command{Op: v3auth.OpAddUser, User: v3auth.Root, Hash: "h"},
		v3auth.Command{Op: v3auth.OpGrantRole, User: v3auth.Root, Role: v3auth.Root},
		v3auth.Command{Op: v3auth.OpAddUser, User: alice, Hash: "h"},
		v3auth.Command{Op: v3auth.OpEnable, TokenKey: []byte("key")})
}

func parse(t *testing.T, spec string) Config {
	t.Helper()
	c, err := Parse(spec, "")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func issue(t *testing.T, s *Signer, table *v3auth.Table) string {
	t.Helper()
	token, err := s.Issue(table, alice)
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func expect(t *testing.T, what string, s *Signer, table *v3auth.Table, token string, holds bool) {
	t.Helper()
	user, err := s.Verify(table, token)
	if holds && (user != alice || err != nil) || !holds && (user != "" || !errors.Is(err, rpctypes.ErrGRPCInvalidAuthToken)) {
		t.Errorf("%s: got %q, %v; should hold: %v", what, user, err, holds)
	}
}

func TestChangesThatEndAToken(t *testing.T) {
	for _, spec := range []string{"simple", "jwt,sign-method=HS256,ttl=24h,priv-key=" + save(t, []byte("secret"))} {
		for name, c := range map[string]struct {
			commands []v3auth.Command
			holds    bool
		}{
			"nothing":            {nil, true},
			"a new role":         {[]v3auth.Command{{Op: v3auth.OpGrantRole, User: alice, Role: v3auth.Root}}, true},
			"another's password": {[]v3auth.Command{{Op: v3auth.OpChangePassword, User: v3auth.Root, Hash: "new"}}, true},
			"the same password":  {[]v3auth.Command{{Op: v3auth.OpChangePassword, User: alice, Hash: "h"}}, false},
			"deleted":            {[]v3auth.Command{{Op: v3auth.OpDeleteUser, User: alice}}, false},
			"added again":        {[]v3auth.Command{{Op: v3auth.OpDeleteUser, User: alice}, {Op: v3auth.OpAddUser, User: alice, Hash: "h"}}, false},
			"disabled":           {[]v3auth.Command{{Op: v3auth.OpDisable}}, false},
			"enabled again":      {[]v3auth.Command{{Op: v3auth.OpDisable}, {Op: v3auth.OpEnable, TokenKey: []byte("key")}}, false},
		} {
			config, table := parse(t, spec), sample(t)
			issuer := New(config)
			token := issue(t, issuer, table)
			table = apply(t, table, c.commands...)
			expect(t, spec+", "+name+", at the issuer", issuer, table, token, c.holds)
			expect(t, spec+", "+name+", at another member", New(config), table, token, c.holds)
		}
	}
}

func TestDamagedAndForeignTokens(t *testing.T) {
	table := sample(t)
	token := issue(t, New(Config{}), table)
	s := New(Config{})
	for i := range token {
		expect(t, "cut off", s, table, token[:i], false)
		expect(t, "one byte changed", s, table, token[:i]+string(token[i]^1)+token[i+1:], false)
	}
	expect(t, "huge", s, table, strings.Repeat(token, 1000), false)
	expect(t, "of another cluster", s, table.WithTokenKey([]byte("other")), token, false)
	keyless := table.WithTokenKey(nil)
	expect(t, "signed without a key", s, keyless, encodeSimple(keyless, claims{user: alice, version: table.Version}, time.Now().Unix()), false)
	if len(s.known.young) != 0 {
		t.Errorf("%d bad tokens are remembered", len(s.known.young))
	}
}

func TestUseKeepsASimpleTokenAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table, s := sample(t), New(Config{})
		unused := issue(t, s, table)
		time.Sleep(time.Second)
		used := issue(t, s, table)
		time.Sleep(defaultTTL)
		expect(t, "unused", s, table, unused, false)
		expect(t, "unused, a second time", s, table, unused, false)
		for range simpleLife/defaultTTL - 1 {
			expect(t, "in use", s, table, used, true)
			time.Sleep(defaultTTL)
		}
		expect(t, "after a restart on its first day", New(Config{}), table, used, true)
		expect(t, "in use for a day", s, table, used, true)
		time.Sleep(defaultTTL)
		expect(t, "after a later restart", New(Config{}), table, used, false)
		expect(t, "in use for longer", s, table, used, true)
		time.Sleep(defaultTTL + 1)
		expect(t, "no longer in use", s, table, used, false)
	})
}

func TestClocksMayDiffer(t *testing.T) {
	table := sample(t)
	for _, skew := range []time.Duration{-time.Hour, time.Hour} {
		token := encodeSimple(table, claims{user: alice, version: table.Version}, time.Now().Add(skew).Unix())
		expect(t, skew.String(), New(Config{}), table, token, true)
	}
}

func TestCacheKeepsWhatIsInUse(t *testing.T) {
	var c cache
	inUse, padding := new(entry), strings.Repeat("x", generationBytes/100)
	c.add("in use", inUse)
	for i := range 500 {
		c.add(fmt.Sprint(i, padding), new(entry))
		if c.get("in use") != inUse || len(c.young)+len(c.old) > 202 {
			t.Fatalf("after %d logins it has %d tokens, and the one in use: %v", i, len(c.young)+len(c.old), c.get("in use"))
		}
	}
}

func TestKnownTokenCostsNoAllocation(t *testing.T) {
	table, s := sample(t), New(Config{idle: time.Hour})
	token := issue(t, s, table)
	if n := testing.AllocsPerRun(100, func() { _, _ = s.Verify(table, token) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
