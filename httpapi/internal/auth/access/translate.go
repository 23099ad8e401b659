package access

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/unified"
)

// translations remembers the translated grants of the users of one table, which is the last that was asked for.
type translations[Table, Grant any] struct {
	last atomic.Pointer[translated[Table]]
}

type translated[Table any] struct {
	table  *Table
	grants sync.Map // by user
}

func (m *translations[Table, Grant]) of(table *Table, user string, translate func() Grant) Grant {
	last := m.last.Load()
	if last == nil || last.table != table {
		last = &translated[Table]{table: table}
		m.last.Store(last)
	}
	if g, ok := last.grants.Load(user); ok {
		return g.(Grant)
	}
	g := translate()
	last.grants.Store(strings.Clone(user), g)
	return g
}

// v2GrantOf returns what the ranges of a verified user of v3 allow in v2.
func (g *Guard) v2GrantOf(table *v3auth.Table, user string) v2auth.Grant {
	return g.toV2.of(table, user, func() v2auth.Grant { return unified.ToV2(table.Grant(user)) })
}

// v3GrantOf returns what the patterns of a caller of v2 allow in v3. ok is false if the user is gone, or
// has another password.
func (g *Guard) v3GrantOf(table *v2auth.Table, who v2auth.Caller) (_ v3auth.Grant, ok bool) {
	if u, exists := table.Users[who.User]; who.User != "" && (!exists || who.Hash != "" && who.Hash != u.Hash) {
		return v3auth.Grant{}, false
	}
	return g.toV3.of(table, who.User, func() v3auth.Grant { return unified.ToV3(unified.ForV3(table).Grant(who)) }), true
}
