package flatauth

// Range is a set of keys as a request names it: from Key up to, and without, RangeEnd. A RangeEnd of one
// zero byte follows all keys.
type Range struct {
	Key      []byte `json:"key"`
	RangeEnd []byte `json:"range_end"`
}

// AllKeys returns the ranges that have every key.
func AllKeys() []Range { return []Range{{[]byte{0}, []byte{0}}} }

// Ranges returns what the user's permissions name: in order, and with a key between any two ranges. The
// role root allows more than that.
func (g Grant) Ranges() (read, write []Range) { return g.read.ranges(), g.write.ranges() }

func (s spans) ranges() []Range {
	all := make([]Range, len(s))
	for i, one := range s {
		if all[i] = (Range{one.begin, one.end}); one.end == nil {
			all[i].RangeEnd = []byte{0}
		}
	}
	return all
}
