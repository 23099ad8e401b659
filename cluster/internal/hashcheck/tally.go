package hashcheck

import "slices"

// tally counts the voters that contradict a question. Only equal hashes add up: if all members differ, none is right.
type tally struct {
	question question
	quorum   int
	awaited  []uint64          // voters that have yet to answer
	against  map[vote][]uint64 // the voters
	most     int               // length of the longest list in against
}

type vote struct{ shard, hash uint64 }

func newTally(q question, voters, asked []uint64) *tally {
	awaited := slices.DeleteFunc(slices.Clone(asked), func(member uint64) bool { return !slices.Contains(voters, member) })
	return &tally{question: q, quorum: len(voters)/2 + 1, awaited: awaited, against: map[vote][]uint64{}}
}

// open reports whether the missing answers could still make a majority.
func (t *tally) open() bool { return t.most+len(t.awaited) >= t.quorum }

// add counts an answer, and returns the majority that it completes, or nil.
func (t *tally) add(member uint64, a answer) (shard uint64, majority []uint64) {
	i := slices.Index(t.awaited, member)
	if i < 0 {
		return 0, nil
	}
	t.awaited = slices.Delete(t.awaited, i, i+1)
	for shard, own := range t.question {
		if hash, known := a[shard]; known && hash != own.Hash {
			v := vote{shard, hash}
			t.against[v] = append(t.against[v], member)
			if t.most = max(t.most, len(t.against[v])); t.most >= t.quorum {
				return shard, t.against[v]
			}
		}
	}
	return 0, nil
}
