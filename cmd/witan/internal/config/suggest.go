package config

import "strings"

// nearest returns the candidate with the smallest edit distance to word. It returns "" if all need
// more than one edit per three letters.
func nearest(word string, candidates []string) string {
	word = normalize(word)
	best, most := "", max(1, len(word)/3)
	for _, c := range candidates {
		if d := distance(word, normalize(c)); d <= most {
			best, most = c, d-1 // a later candidate must be closer
		}
	}
	return best
}

// normalize makes "Listen_Peer_URLs" and "listen-peer-urls" the same.
func normalize(s string) string { return strings.ReplaceAll(strings.ToLower(s), "_", "-") }

// didYouMean returns a suggestion to append to a message, or "" if name is empty.
func didYouMean(name string) string {
	if name == "" {
		return ""
	}
	return "; did you mean " + name + "?"
}

// distance returns the edit distance of a and b. An edit replaces, deletes or inserts a byte, or
// swaps two adjacent ones.
func distance(a, b string) int {
	// row[j] is the distance of a[:i] and b[:j]. last and before are the rows for i-1 and i-2.
	var before, last []int
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		before, last, row = last, row, make([]int, len(b)+1)
		row[0] = i
		for j := 1; j <= len(b); j++ {
			change := last[j-1]
			if a[i-1] != b[j-1] {
				change++
			}
			row[j] = min(change, last[j]+1, row[j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
	}
	return row[len(b)]
}
