package render

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// lists are the directories whose children are named exactly 0, 1, 2, …, as
// "witanctl load" stores a list, and so many that the order of text is wrong
// for them. Each is a key with its final slash.
type lists map[string]bool

func findLists(pairs []pair) lists {
	if !slices.ContainsFunc(pairs, func(p pair) bool { return strings.Contains(p.Key, "/10") }) {
		return nil
	}
	children := make(map[string]map[int]bool) // -1 stands for any name that is no index
	for _, p := range pairs {
		end := 0
		for name := range strings.SplitSeq(p.Key, "/") {
			dir := p.Key[:end]
			end += len(name) + 1
			index, err := strconv.Atoi(name)
			if err != nil || index < 0 || strconv.Itoa(index) != name {
				index = -1
			}
			if children[dir] == nil {
				children[dir] = make(map[int]bool)
			}
			children[dir][index] = true
		}
	}
	found := lists{}
	for dir, indexes := range children {
		complete := len(indexes) > 10
		for i := 0; complete && i < len(indexes); i++ {
			complete = indexes[i]
		}
		if complete {
			found[dir] = true
		}
	}
	return found
}

// compare orders keys as text, and the items of a list by their index.
func (l lists) compare(a, b string) int {
	common := 0
	for common < min(len(a), len(b)) && a[common] == b[common] {
		common++
	}
	dir := a[:strings.LastIndexByte(a[:common], '/')+1]
	if !l[dir] {
		return strings.Compare(a, b)
	}
	nameA, _, _ := strings.Cut(a[len(dir):], "/")
	nameB, _, _ := strings.Cut(b[len(dir):], "/")
	return cmp.Or(len(nameA)-len(nameB), strings.Compare(a, b))
}

// sort puts pairs that are sorted as text into the order of compare, in place.
func (l lists) sort(pairs []pair) []pair {
	if len(l) > 0 {
		slices.SortFunc(pairs, func(a, b pair) int { return l.compare(a.Key, b.Key) })
	}
	return pairs
}
