package plan

import (
	"fmt"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/contender"
)

// Contenders are the keys of locks and elections that a plan leaves alone.
type Contenders struct {
	Live   []string // they exist, and are neither removed nor overwritten
	Absent []string // only the wanted tree has them, and they are not created
}

// LeaveContenders drops every change of a key that holds or awaits a lock or an election, and the removals of the
// directories above such a key.
//
// It fails if the wanted tree has a value in the place of such a directory, or a directory in the place of such a key.
func (p *Plan) LeaveContenders() (left Contenders, _ error) {
	stays := map[string]bool{}
	for c := range p.ByKey() {
		switch key := c.Key(); {
		case isContender(c.Old):
			if err := p.holdPlace(key, stays); err != nil {
				return Contenders{}, err
			}
			left.Live = append(left.Live, key)
		case isContender(c.New):
			stays[key] = c.Old != nil
			left.Absent = append(left.Absent, key)
		}
	}
	if len(stays) == 0 {
		return left, nil
	}
	p.keepOld(stays)
	for _, keys := range [][]string{left.Live, left.Absent} {
		for _, key := range keys {
			if i, wanted := p.wanted.Find(key); wanted {
				p.unchanged[i] = true
			}
		}
	}
	return left, nil
}

func isContender(n *treefile.Node) bool {
	return n != nil && !n.Dir && contender.Is(n.Key, n.TTL, n.Lease)
}

// holdPlace adds a live contender and the directories that it needs to stays.
func (p *Plan) holdPlace(key string, stays map[string]bool) error {
	if i, wanted := p.wanted.Find(key); wanted && p.wanted.At(i).Dir {
		return inUseError(key, key)
	}
	stays[key] = true
	for dir := range p.parents(key) {
		i, wanted := p.wanted.Find(dir)
		if wanted && !p.wanted.At(i).Dir {
			return inUseError(dir, key)
		}
		stays[dir] = !wanted // a wanted directory is not removed, but its TTL may change
	}
	return nil
}

func inUseError(replaced, key string) error {
	return fmt.Errorf("the command would replace %s, but %s belongs to a lock or an election that is in use; "+
		"nothing was changed, so try again when that key is gone", replaced, key)
}
