package hashcheck

import "testing"

// Member 1 asks, and has the hash 1 in two groups. The answers come from members 2, 3 and so on.
func TestTally(t *testing.T) {
	three, five := []uint64{1, 2, 3}, []uint64{1, 2, 3, 4, 5}
	for name, tc := range map[string]struct {
		voters   []uint64
		answers  []answer // the last decides
		outvoted bool
	}{
		"a majority":          {three, []answer{{7: 2}, {7: 2}}, true},
		"one dead of three":   {three, []answer{{7: 1}}, false},
		"two dead of five":    {five, []answer{{7: 1}, {7: 1}}, false},
		"no answer":           {three, []answer{{7: 2}, nil}, false},
		"all differ":          {three, []answer{{7: 2}, {7: 3}}, false},
		"in different groups": {three, []answer{{7: 2}, {8: 2}}, false},
		"three of five":       {five, []answer{{7: 2}, {7: 1}, {7: 2}, {7: 2}}, true},
		"a learner answers":   {[]uint64{1, 3, 4}, []answer{{7: 2}, {7: 2}, {7: 1}}, false},
		"a learner asks":      {[]uint64{2}, []answer{{7: 2}}, true},
		"two members":         {[]uint64{1, 2}, nil, false},
	} {
		votes := newTally(question{7: {Hash: 1}, 8: {Hash: 1}}, tc.voters, five[1:])
		var majority []uint64
		for i, a := range tc.answers {
			if !votes.open() || majority != nil {
				t.Errorf("%s: decided after %d answers", name, i)
			}
			_, majority = votes.add(uint64(i+2), a)
		}
		if (majority != nil) != tc.outvoted || majority == nil && votes.open() {
			t.Errorf("%s: majority %v, open %t", name, majority, votes.open())
		}
	}
}
