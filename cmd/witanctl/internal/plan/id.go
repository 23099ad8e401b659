package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

const idBytes = 12

// ID identifies the plan by its changes, with their old and new values. It does not depend on indexes, nor on the
// directories that come and go with locks. changesKeys is false for a plan that has only such directories.
//
// The ID ends up in logs. Without a salt, their readers could confirm a guess of a short secret by planning it elsewhere.
func (p *Plan) ID(salt string) (id string, changesKeys bool) {
	hash := sha256.New()
	hash.Write(appendText(nil, salt))
	var b []byte
	for c := range p.ByKey() {
		if p.isIncidental(c) {
			continue
		}
		changesKeys = true
		b = appendText(append(b[:0], byte(p.wanted.Layout)), c.Key())
		b = appendState(appendState(b, c.Old), c.New)
		if c.New != nil { // the old TTL runs down
			b = binary.AppendVarint(binary.AppendVarint(b, c.New.TTL), c.New.Lease)
		}
		hash.Write(b)
	}
	return hex.EncodeToString(hash.Sum(nil)[:idBytes]), changesKeys
}

// isIncidental reports whether c removes a directory, or creates one for the nodes in it. A lock creates the
// directories above it, keeps them from being removed, and leaves them empty.
func (p *Plan) isIncidental(c undo.Step) bool {
	if c.New == nil {
		return c.Old.Dir
	}
	if !c.New.Dir || c.New.TTL > 0 || c.Old != nil {
		return false
	}
	i, _ := p.wanted.Find(c.Key())
	return i+1 < p.wanted.Len() && treefile.Within(p.wanted.At(i+1).Key, c.Key())
}

func appendState(b []byte, n *treefile.Node) []byte {
	switch {
	case n == nil:
		return append(b, '-')
	case n.Dir:
		return append(b, '/')
	}
	return appendText(append(b, '='), n.Value)
}

func appendText(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}
