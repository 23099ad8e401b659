package unified

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/keyrange"
)

// Gains lists who has keys of the other API through the setting. It leaves out whoever has none.
type Gains struct {
	Users []Gain `json:"users"`
	Roles []Gain `json:"roles"`
	Guest *Gain  `json:"guest,omitempty"` // callers without credentials
}

// Gain is the keys of one user or role, for people to read: a key, a prefix and "*", or a range as "[KEY,END)".
type Gain struct {
	Name  string   `json:"name"`
	Read  []string `json:"read"`
	Write []string `json:"write"`
}

// GainsOfV2 returns the keys of v3 that the users and roles of v2 have, while only v2 has auth enabled.
func GainsOfV2(t *v2auth.Table) (g Gains) {
	t = ForV3(t)
	gain := func(name string, root bool, p v2auth.Permissions) Gain {
		if root {
			p = v2auth.Permissions{Read: []string{"*"}, Write: []string{"*"}}
		}
		return Gain{name, texts(p.Read), texts(p.Write)}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Users)) {
		grant := t.Grant(v2auth.Caller{User: name})
		g.Users = add(g.Users, gain(name, grant.IsRoot(), grant.Permissions()))
	}
	for _, name := range t.RoleNames() {
		g.Roles = add(g.Roles, gain(name, name == v2auth.Root, t.Roles[name]))
	}
	if p := t.Roles[v2auth.Guest]; !p.IsEmpty() {
		g.Guest = new(gain(v2auth.Guest, false, p))
	}
	return g
}

// GainsOfV3 is the reverse of GainsOfV2. It leaves Guest to the caller, because v3 has guests only with a cluster key.
func GainsOfV3(t *v3auth.Table) (g Gains) {
	gain := func(name string, grant v3auth.Grant) Gain {
		read, write := grant.Ranges()
		if grant.Root() {
			read, write = v3auth.AllKeys(), v3auth.AllKeys()
		}
		return Gain{name, pathTexts(read), pathTexts(write)}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Users)) {
		g.Users = add(g.Users, gain(name, t.Grant(name)))
	}
	holders := &v3auth.Table{Roles: t.Roles, Users: map[string]v3auth.User{v3auth.Root: {Roles: []string{v3auth.Root}}}}
	for name := range t.Roles {
		holders.Users[name] = v3auth.User{Roles: []string{name}}
	}
	for _, name := range slices.Sorted(maps.Keys(holders.Users)) {
		g.Roles = add(g.Roles, gain(name, holders.Grant(name)))
	}
	return g
}

func add(list []Gain, g Gain) []Gain {
	if len(g.Read)+len(g.Write) == 0 {
		return list
	}
	return append(list, g)
}

// pathTexts names the v2 paths in each range that has any.
func pathTexts(ranges []v3auth.Range) []string {
	list := []string{}
	for _, r := range ranges {
		switch patterns := patternsOf([]v3auth.Range{r}); {
		case len(patterns) <= 2:
			list = append(list, texts(patterns)...)
		case keyrange.IsOpen(r.RangeEnd):
			list = append(list, "["+Text(string(r.Key))+",)")
		default:
			list = append(list, "["+Text(string(r.Key))+","+Text(string(r.RangeEnd))+")")
		}
	}
	return list
}

func texts(keys []string) []string {
	list := make([]string, len(keys))
	for i, key := range keys {
		list[i] = Text(key)
	}
	return list
}

// Text returns a key as it is, or quoted as in Go if it has spaces or is not printable.
func Text(key string) string {
	if utf8.ValidString(key) && !strings.ContainsFunc(key, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) {
		return key
	}
	return strconv.Quote(key)
}
