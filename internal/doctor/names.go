package doctor

import (
	"fmt"
	"slices"
)

// fewUnusedNames are not worth a note: members keep 1,000, and a name that was just in use looks the same.
const fewUnusedNames = 1200

// WithUnusedNames adds that at least n names in dir hold nothing. Writing the key mark has them removed. f is not changed.
func (f Findings) WithUnusedNames(dir, mark string, n int) Findings {
	if f = slices.Clone(f); n > fewUnusedNames {
		f.add(Note, fmt.Sprintf("at least %d names below %s are unused; members remove only those whose use they have seen", n, dir),
			fmt.Sprintf("You can safely remove the empty directories while clients are running. To do so, run: witanctl --api 2 set %s now", mark))
	}
	return f
}
