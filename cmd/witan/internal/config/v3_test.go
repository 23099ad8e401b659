package config

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
)

func TestRetention(t *testing.T) {
	for _, tc := range []struct {
		mode, text string
		want       cluster.Retention
		bad        bool
	}{
		{mode: "periodic"},
		{mode: "revision"},
		{mode: "periodic", text: "0", want: cluster.Retention{All: true}},
		{mode: "periodic", text: "0s", want: cluster.Retention{All: true}},
		{mode: "revision", text: "0", want: cluster.Retention{All: true}},
		{mode: "", text: "2", want: cluster.Retention{Age: 2 * time.Hour}},
		{mode: "periodic", text: "30m", want: cluster.Retention{Age: 30 * time.Minute}},
		{mode: "revision", text: "1000", want: cluster.Retention{Revisions: 1000}},
		{mode: "revision", text: "5m", want: cluster.Retention{Revisions: 300e9}},
		{mode: "revision", text: "-1", bad: true},
		{mode: "periodic", text: "-1h", bad: true},
		{mode: "periodic", text: "9999999999", want: cluster.Retention{Age: 2562047 * time.Hour}},
		{mode: "periodic", text: "2d", want: cluster.Retention{Age: 48 * time.Hour}},
		{mode: "periodic", text: "1.5", bad: true},
		{mode: "revision", text: "2d", bad: true},
		{mode: "periodic", text: "often", bad: true},
	} {
		f := V3{CompactionMode: tc.mode, CompactionRetention: tc.text}
		if err := f.parseRetention(); (err != nil) != tc.bad || f.Retention != tc.want {
			t.Errorf("%s %q: %+v, %v", tc.mode, tc.text, f.Retention, err)
		}
	}
}
