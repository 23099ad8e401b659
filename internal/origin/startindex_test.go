package origin

import (
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestFirst(t *testing.T) {
	year := func(y int) time.Time { return time.Date(y, 1, 1, 0, 0, 0, 0, time.UTC) }
	const today, micros = 11_576_800_000_000, 1_798_761_600_000_000
	now := year(2027)
	for name, tt := range map[string]struct {
		clock         time.Time
		highest, want uint64
		warns         bool
	}{
		"a right clock":            {now, 7, today, false},
		"a second later":           {now.Add(time.Second), today + 24_999, today + 25_000, false},
		"a century later":          {year(2127), today, 90_468_640_000_000, false},
		"a clock behind the data":  {now, today + 5, today + 5 + Gap, true},
		"1970":                     {year(1970), 7, 7 + Gap, true},
		"before 1970":              {year(1000), 7, 7 + Gap, true},
		"beyond Lua's numbers":     {year(2140), 7, 7 + Gap, true},
		"16 digits":                {now, micros - 1, micros, false},
		"16 digits, beyond JSON's": {year(2300), micros, micros + Gap, true},
		"data beyond any clock":    {now, 1 << 60, 3 << 51, true},
	} {
		var log strings.Builder
		if got := First(tt.clock, tt.highest, zerolog.New(&log)); got != tt.want || (log.Len() > 0) != tt.warns {
			t.Errorf("%s: %d, want %d; the log has %q", name, got, tt.want, log.String())
		}
	}
}
