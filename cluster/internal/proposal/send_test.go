package proposal

import (
	"testing"
	"time"
)

func TestLargeEntryIsSentLessOften(t *testing.T) {
	const timeout = 7 * time.Second // of a request, by default
	for bytes, want := range map[int]int{100: 3, 1 << 20: 3, 5 << 20: 2, 10 << 20: 2} {
		copies := 0
		for at, wait := time.Duration(0), firstWait(bytes); at < timeout; at, wait = at+wait, 2*wait {
			copies++
		}
		if copies != want {
			t.Errorf("an entry of %d bytes that stays unanswered is sent %d times, want %d", bytes, copies, want)
		}
	}
}
