package config

import (
	"strings"

	"github.com/witan-kv/witan/internal/spelling"
)

// nearest returns the candidate with the smallest edit distance to word. It returns "" if all need
// more than one edit per three letters.
func nearest(word string, candidates []string) string {
	word = normalize(word)
	best, most := "", max(1, len(word)/3)
	for _, c := range candidates {
		if d := spelling.Distance(word, normalize(c)); d <= most {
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
