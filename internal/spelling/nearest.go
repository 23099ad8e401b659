package spelling

import "strings"

// Nearest returns the candidate with the smallest edit distance to word. It returns "" if all need
// more than one edit per three letters.
func Nearest(word string, candidates []string) string {
	word = Normalize(word)
	best, most := "", max(1, len(word)/3)
	for _, c := range candidates {
		if d := Distance(word, Normalize(c)); d <= most {
			best, most = c, d-1 // a later candidate must be closer
		}
	}
	return best
}

// Normalize makes "Listen_Peer_URLs" and "listen-peer-urls" the same.
func Normalize(s string) string { return strings.ReplaceAll(strings.ToLower(s), "_", "-") }
