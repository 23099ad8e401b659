package offline

import (
	"cmp"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
)

// UserReport describes the users and roles of one API. In a report, TreeUsers are those of v2, and FlatUsers those of v3.
type UserReport struct {
	Users, Roles int
	Enabled      bool
}

// userReports describes the tables of both APIs, which may be nil.
func userReports(v2 *v2auth.Table, v3 *v3auth.Table) (tree, flat UserReport) {
	if v2 != nil {
		tree = UserReport{Users: len(v2.Users), Roles: len(v2.Roles), Enabled: v2.Enabled}
	}
	if v3 != nil {
		flat = UserReport{Users: len(v3.Users), Roles: len(v3.Roles), Enabled: v3.Enabled}
	}
	return tree, flat
}

// users returns the tables of both APIs, which may be nil. Restored users may not be in the log yet.
func (m *member) users() (*v2auth.Table, *v3auth.Table) {
	t := m.loggedMeta.Table()
	return cmp.Or(t.Auth, m.id.Auth), cmp.Or(t.V3Auth, m.id.V3Auth)
}

func isUnified(v3 *v3auth.Table) bool { return v3 != nil && v3.Unified }

// encodeUsers returns the tables of both APIs, which may be nil, as a backup has them.
func encodeUsers(v2 *v2auth.Table, v3 *v3auth.Table) (tree, flat string) {
	if v2 != nil {
		tree = v2.Encode()
	}
	if v3 != nil {
		flat = v3.Encode()
	}
	return tree, flat
}
