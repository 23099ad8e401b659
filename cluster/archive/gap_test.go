package archive

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestGapsOfSlowMember(t *testing.T) {
	for _, tt := range []struct {
		delay, lasts time.Duration
		gaps         int
	}{
		{2200 * time.Millisecond, time.Minute, 0},
		{3700 * time.Millisecond, 2 * time.Second, 0},
		{6 * time.Second, time.Minute, 1},
	} {
		withWriterRig(t, func(t *testing.T, r *writerRig) {
			var log strings.Builder
			r.configure = func(c *WriterConfig) { c.Log = zerolog.New(zerolog.SyncWriter(&log)) }
			r.start(24 * time.Hour)
			r.delay.Store(int64(tt.delay))
			r.write(tt.lasts, 1, true)
			r.delay.Store(0)
			r.write(promisedAge, 1, true)
			r.finish()
			s, behind := r.Status(), slices.ContainsFunc(r.files(false), func(n Name) bool { return n.Behind })
			if behind != (tt.gaps > 0) || int(s.Gaps) != tt.gaps || strings.Count(log.String(), "has a gap") != tt.gaps ||
				s.RecentGaps.Round(10*time.Second) != time.Duration(tt.gaps)*tt.lasts {
				t.Errorf("%+v: behind %v, %+v\n%s", tt, behind, s, &log)
			}
			if time.Sleep(gapMemory); r.Status().RecentGaps != 0 {
				t.Errorf("an hour later: %+v", r.Status())
			}
		})
	}
}
