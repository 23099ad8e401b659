package v2auth

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/store"
)

var (
	nothing = Coverage{}
	node    = Coverage{Node: true}
	below   = Coverage{Below: true}
	both    = Coverage{Node: true, Below: true}
)

// guestWith returns the grant of a guest whose role has p.
func guestWith(p Permissions) Grant {
	return (&Table{Enabled: true, Roles: map[string]Permissions{Guest: p}}).Grant(Caller{})
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		patterns, key string
		want          Coverage
	}{
		{"/app", "/app", node}, {"/app", "/app/x", nothing}, {"/app", "/apple", nothing}, {"/app", "/", nothing},
		{"/app/", "/app", node}, {"/app/", "/app/x", nothing},
		{"/app/*", "/app", below}, {"/app/*", "/app/x/y", both}, {"/app/*", "/apple", nothing}, {"/app/*", "/", nothing},
		{"/app*", "/app", both}, {"/app*", "/apple", both}, {"/app*", "/ap", nothing}, {"/app*", "/x/app", nothing},
		{"/app /app/*", "/app", both}, {"/app/* /app", "/app", both}, {"/app /x", "/app", node}, {"/app/* /x/*", "/app", below},
		{"/", "/", node}, {"/", "/app", nothing}, {"//", "/", nothing}, {"/*", "/", both}, {"*", "/_hidden", both},
		{"app*", "/app", nothing}, {"/App", "/app", nothing},
		{"/*/x", "/app/x", nothing}, {"/*/x", "/*/x", node}, {"/a**", "/ab", nothing},
		{"/app/*", "/app/../secret", nothing}, {"/app/*", "//app/./x", both},
	} {
		patterns, key := strings.Fields(c.patterns), store.ParseKey(c.key)
		reader, writer := guestWith(Permissions{Read: patterns}), guestWith(Permissions{Write: patterns})
		if reader.Reads(key) != c.want || writer.Writes(key) != c.want {
			t.Errorf("%s at %s: reads %+v, writes %+v, want %+v", c.patterns, c.key, reader.Reads(key), writer.Writes(key), c.want)
		}
		if reader.Writes(key) != nothing || writer.Reads(key) != nothing {
			t.Errorf("%s at %s: reading and writing are mixed up", c.patterns, c.key)
		}
	}
}

// A listing is not filtered, so Below must never promise a key that is not granted by itself.
func TestBelowCoversEveryDescendant(t *testing.T) {
	text := rapid.StringOfN(rapid.RuneFrom([]rune("//ab*.")), 0, 4, -1)
	rapid.Check(t, func(t *rapid.T) {
		dir := store.ParseKey(text.Draw(t, "directory"))
		pattern := rapid.SampledFrom([]string{"", "/", dir.String()}).Draw(t, "start") + text.Draw(t, "pattern") + "*"
		g := guestWith(Permissions{Read: []string{pattern}})
		key := store.ParseKey(dir.String() + "/" + text.Draw(t, "name"))
		if key != dir && dir.Contains(key) && g.Reads(dir).Below && g.Reads(key) != both {
			t.Fatalf("%s grants all below %s, but of %s only %+v", pattern, dir, key, g.Reads(key))
		}
	})
}

func TestGrant(t *testing.T) {
	table := &Table{
		Enabled: true,
		Users: map[string]User{
			"admin": {Hash: "h", Roles: list("a", Root)},
			"alice": {Hash: "h", Roles: list("b", "deleted", "a")},
			"bob":   {Hash: "h"},
		},
		Roles: map[string]Permissions{
			Guest: {Read: list("/guest")},
			"a":   {Read: list("/a", "/shared"), Write: list("/a")},
			"b":   {Read: list("/shared", "/b")},
		},
	}
	alice, none := Permissions{Read: list("/a", "/b", "/shared"), Write: list("/a")}, Permissions{Read: list(), Write: list()}
	for name, c := range map[string]struct {
		grant Grant
		roles []string
		want  Permissions
	}{
		"auth is off":             {new(Table).Grant(Caller{User: "nobody"}), nil, Everything()},
		"the role root":           {table.Grant(Caller{"admin", "h"}), list("a", Root), Everything()},
		"a guest":                 {table.Grant(Caller{}), list(Guest), Permissions{Read: list("/guest"), Write: list()}},
		"a password":              {table.Grant(Caller{"alice", "h"}), list("a", "b", "deleted"), alice},
		"a certificate":           {table.Grant(Caller{User: "alice"}), list("a", "b", "deleted"), alice},
		"a user is not a guest":   {table.Grant(Caller{"bob", "h"}), nil, none},
		"a changed password":      {table.Grant(Caller{"admin", "old"}), nil, none},
		"a deleted user":          {table.Grant(Caller{User: Root}), nil, none},
		"there is no guest role":  {(&Table{Enabled: true}).Grant(Caller{}), list(Guest), none},
		"the zero value of Grant": {Grant{}, nil, none},
	} {
		root := reflect.DeepEqual(c.want, Everything())
		if got := c.grant.Permissions(); !reflect.DeepEqual(got, c.want) || !slices.Equal(c.grant.Roles(), c.roles) || c.grant.IsRoot() != root {
			t.Errorf("%s: %+v, roles %v, root %v", name, got, c.grant.Roles(), c.grant.IsRoot())
		}
		for _, path := range []string{"/", "/a", "/b", "/guest"} {
			key, want := store.ParseKey(path), guestWith(c.want)
			if c.grant.Reads(key) != want.Reads(key) || c.grant.Writes(key) != want.Writes(key) {
				t.Errorf("%s: reads %+v and writes %+v at %s", name, c.grant.Reads(key), c.grant.Writes(key), path)
			}
		}
	}
}
