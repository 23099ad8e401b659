package lasting

import (
	"fmt"
	"strings"
	"testing"
)

func TestFloodOfLargeVersionsIsNotCopied(t *testing.T) {
	l, old, admitted := New(1, 1<<20), strings.Repeat("x", 64<<10), 0
	for index := uint64(2); index < 1000; index++ {
		if path := fmt.Sprint("/blobs/", index); l.Admits(path, index, 1, len(old)) {
			l.Add(path, Change{Index: index, OldIndex: 1, Old: old})
			admitted++
		}
		l.EndCommand(index, 0)
		if index == 2 {
			l.Add("/app/cert", Change{Index: index})
		}
	}
	if admitted > 50 || !l.Admits("/app/cert", 1000, 2, len(old)) {
		t.Errorf("%d versions were admitted, or none of another directory is", admitted)
	}
}
