package rest

import (
	"testing"
	"time"
)

func TestDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "30": 30 * time.Second, "1.5": 1500 * time.Millisecond, "1m30s": 90 * time.Second, "2d": 48 * time.Hour,
	} {
		if got, err := Duration(text); got != want || err != nil {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-1", "-1s", "-1d", "NaN", "Inf", "1e3", "99999999999"} {
		if got, err := Duration(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}
