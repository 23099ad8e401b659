package startindex

import (
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestFirst(t *testing.T) {
	const today = 1_800_000_000_000_000
	for name, tt := range map[string]struct {
		clock         int64
		highest, want uint64
	}{
		"a right clock":             {today, 7, today},
		"just after the last start": {today, today - 1, today},
		"a clock behind the data":   {today, today + 5, today + 5 + Gap},
		"1970":                      {5 * Gap, 7, 7 + Gap},
		"before 1970":               {-1, 7, 7 + Gap},
		"beyond JSON's numbers":     {1 << 53, 7, 7 + Gap},
		"data beyond any clock":     {today, 1 << 60, latest},
	} {
		var log strings.Builder
		got := First(time.UnixMicro(tt.clock), tt.highest, zerolog.New(&log))
		if warned := log.Len() > 0; got != tt.want || warned != (tt.want != today) {
			t.Errorf("%s: %d, want %d; the log has %q", name, got, tt.want, log.String())
		}
	}
}
