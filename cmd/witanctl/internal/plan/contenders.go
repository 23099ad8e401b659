package plan

import (
	"fmt"

	"github.com/witan-kv/witan/internal/coord"
)

// LeaveContenders drops the removals of the keys that hold or await a lock or an election, and of the directories above
// them. It returns those keys. Waiters stay too, because one can become the holder before the plan is applied.
//
// It fails if the wanted tree has a value in the place of such a directory, or a directory in the place of such a key.
func (p *Plan) LeaveContenders() (spared []string, _ error) {
	stays := map[string]bool{}
	for c := range p.ByKey() {
		if c.New != nil || !coord.IsLiveContender(c.Old.Key, c.Old.Dir, c.Old.TTL) {
			continue
		}
		key := c.Old.Key
		if _, wanted := p.wanted.Find(key); wanted {
			return nil, inUseError(key, key)
		}
		spared = append(spared, key)
		stays[key] = true
		for dir := range p.parents(key) {
			i, wanted := p.wanted.Find(dir)
			if wanted && !p.wanted.At(i).Dir {
				return nil, inUseError(dir, key)
			}
			stays[dir] = !wanted // a wanted directory is not removed, but its TTL may change
		}
	}
	p.keepOld(stays)
	return spared, nil
}

func inUseError(replaced, contender string) error {
	return fmt.Errorf("the file would replace %s, but %s belongs to a lock or an election that is in use; "+
		"rename the setting, or try again when that key is gone", replaced, contender)
}
