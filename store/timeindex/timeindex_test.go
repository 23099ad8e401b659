package timeindex

import (
	"fmt"
	"math/rand/v2"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"
)

func historyOf(stamps []Stamp) History {
	return History{First: 1, Last: stamps[len(stamps)-1].Index, Read: func(from, to uint64, limit int) ([]Stamp, error) {
		i := sort.Search(len(stamps), func(i int) bool { return stamps[i].Index >= from })
		j := sort.Search(len(stamps), func(i int) bool { return stamps[i].Index > to })
		return stamps[i:max(i, min(j, i+limit))], nil
	}}
}

// parse reads times, of which "+" marks the rest of a batch, "x" an expiry, and "-" an unused index.
func parse(text string, first, stride int) History {
	var stamps []Stamp
	for i, word := range strings.Fields(text) {
		if n, err := strconv.ParseInt(strings.Trim(word, "+x"), 10, 64); err == nil {
			stamps = append(stamps, Stamp{Index: uint64(first + i*stride), Time: n, Continues: word[0] == '+', Expiry: word[0] == 'x'})
		}
	}
	return historyOf(stamps)
}

var at50 = Query{At: time.UnixMilli(50), Now: time.UnixMilli(100), Started: time.UnixMilli(99)}

func TestCut(t *testing.T) {
	for name, text := range map[string]string{
		"quiet since":          "10 20 |",
		"the very time":        "10 50 50 | 51",
		"fast clock":           "10 90 20 | 60",
		"fast clock first":     "900 20 |",
		"slow clock":           "40 | 60 11 12 13",
		"cannot be told":       "10 | 60 40",
		"slow batch":           "10 | 60 40 +40 +40",
		"whole batch":          "10 40 +40 +40 | 60 +60",
		"expiries":             "10 x20 x50 | x55 60",
		"expiries after pause": "10 | 60 x20 x21 x22",
		"no times":             "0 0 10 | 0 60",
	} {
		before, after, _ := strings.Cut(text, "|")
		if got, err := parse(before+after, 1, 1).Find(at50, "index"); err != nil || int(got) != len(strings.Fields(before)) {
			t.Errorf("%s: %s is cut after %d, %v", name, text, got, err)
		}
	}
}

func TestGroups(t *testing.T) {
	for _, c := range []struct{ odd, even, want string }{
		{"10 20 - 60", "10 - 30 70", "6 <nil>"},
		{"10 20 30 60", "10 70", "3 <nil>"},
		{"10 40 +40 +40", "10 - 70", "2 <nil>"},
		{"60", "70", "times from 1970-01-01T00:00:00.07Z to"},
		{"0 60", "10", "have no times"},
	} {
		groups := []History{parse(c.odd, 1, 2), parse(c.even, 2, 2)}
		if got := fmt.Sprint(FindInGroups(groups, groups, at50)); !strings.Contains(got, c.want) || strings.Contains(got, "index") {
			t.Errorf("%+v: %s", c, got)
		}
	}
	groups := []History{parse("10", 1, 2), parse("70", 8, 2)}
	groups[1].First, groups[1].Whole = 8, true
	if got, err := FindInGroups(groups, groups[1:], at50); got != 7 || err != nil {
		t.Errorf("a group that was still empty: %d, %v", got, err)
	}
}

// Three members take turns, and the clock of the third is wrong.
func TestLongHistory(t *testing.T) {
	stamps := make([]Stamp, 300_000)
	for seed := range 18 {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		const start = 1e9
		skew, index := int64(seed%3-1)*r.Int64N(1<<(8+seed%16)), uint64(0)
		for i := range stamps {
			index += 1 + r.Uint64N(uint64(1+seed%2*50))
			stamps[i] = Stamp{Index: index, Time: start + int64(i) + skew*int64(i%3/2)}
		}
		h, read, want := historyOf(stamps), 0, 3*r.IntN(len(stamps)/3)
		h.Read = func(from, to uint64, limit int) ([]Stamp, error) {
			found, err := historyOf(stamps).Read(from, to, limit)
			read += len(found)
			return found, err
		}
		got, err := h.Search(Query{At: time.UnixMilli(start + int64(want)), Now: time.UnixMilli(start + int64(len(stamps)))})
		if got != stamps[want].Index || err != nil || read > 12_000 {
			t.Errorf("seed %d, skew %d: index %d, want %d; %d stamps read, %v", seed, skew, got, stamps[want].Index, read, err)
		}
	}
}
