package membership

import "github.com/witan-kv/witan/internal/formats"

// Some programs choose their API, and so their key space, by the etcd version that /version claims. A
// cluster that has claimed 2.3 must therefore go on doing so, or those programs lose sight of their keys.
//
// A cluster that begins empty claims version 3, and one that begins with data inherits the claim. Below
// the cluster version that has the v3 API, the start of a member that does not offer it ends the claim
// for good. That is an earlier release, whose starts lack the field, or a member with
// --max-cluster-version. An earlier release drops the claim from its snapshots, which means the same.

// noteStart applies the rule to the start of a member.
func (t *Table) noteStart(cmd *command) {
	if !cmd.OffersV3 && t.ClusterVersion() < formats.ClusterGroups {
		t.ClaimsV3 = false
	}
}

// ClaimsV3 reports whether the cluster says in /version that it is etcd 3. The response is the cluster's
// once this member has caught up.
func (s *State) ClaimsV3() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.table.ClaimsV3
}
