package plan

import (
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/service"
)

// LeaveServiceState drops the changes of down records and drains, unless the plan's root is among them. With addsDrains,
// it still creates the drains that the cluster lacks, because the weights of a dump's instances depend on them.
func (p *Plan) LeaveServiceState(addsDrains bool) {
	root := p.wanted.Root
	hasServices := treefile.Within(service.Dir, root) || treefile.Within(root, service.Dir)
	if p.wanted.Layout != treefile.V2 || !hasServices || service.IsStateKey(root) {
		return
	}
	p.leave(func(key string) bool {
		if !service.IsStateKey(key) {
			return false
		}
		_, exists := p.old.Find(key)
		return exists || !addsDrains || service.IsDownKey(key)
	})
}
