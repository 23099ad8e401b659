package config

import (
	"strings"
	"testing"
	"time"
)

func TestCorruptCheck(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "corrupt-check-time: 7000000000\nfeature-gates: InitialCorruptCheck=false")
	for _, tc := range []struct {
		args, env string
		want      CorruptCheck
		warnings  int
	}{
		{"", "", CorruptCheck{}, 0},
		{"--corrupt-check-time 3s --feature-gates InitialCorruptCheck=true", "", CorruptCheck{3 * time.Second, false}, 0},
		{"--experimental-corrupt-check-time=0s --experimental-initial-corrupt-check=false", "", CorruptCheck{-1, true}, 0},
		{"--experimental-corrupt-check-time=1h", "ETCD_CORRUPT_CHECK_TIME=1s", CorruptCheck{time.Hour, false}, 0},
		{"", "WITAN_CORRUPT_CHECK_TIME=1h", CorruptCheck{time.Hour, false}, 0},
		{"--config-file witan.yml", "", CorruptCheck{7 * time.Second, true}, 0},
		{"--corrupt-check-time=1d", "", CorruptCheck{24 * time.Hour, false}, 0},
		{"--corrupt-check-time=5", "", CorruptCheck{}, 1},
		{"--corrupt-check-time=0 --experimental-compact-hash-check-enabled", "", CorruptCheck{time.Minute, false}, 0},
		{"--corrupt-check-time=1h --compact-hash-check-time=5s", "", CorruptCheck{time.Hour, false}, 0},
		{"--corrupt-check-time=1h --compact-hash-check-time=5s --feature-gates=A=true,CompactHashCheck=true", "", CorruptCheck{5 * time.Second, false}, 1},
		{"--corrupt-check-time --experimental-initial-corrupt-check=maybe --compact-hash-check-time=-1s", "", CorruptCheck{}, 3},
	} {
		c, warnings := parse(t, strings.Fields(tc.args), strings.Fields(tc.env))
		if c.CorruptCheck != tc.want || len(warnings) != tc.warnings {
			t.Errorf("%s %s: %+v, warnings %q", tc.env, tc.args, c.CorruptCheck, warnings)
		}
		if got := readBack(t, "shown.yml", show(t, c)).CorruptCheck; got != tc.want {
			t.Errorf("%s %s: --print-config shows %+v", tc.env, tc.args, got)
		}
	}
}
