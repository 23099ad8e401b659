package poll

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// failing is a test that records its failure.
type failing struct {
	testing.TB
	message string
}

func (f *failing) Fatalf(format string, args ...any) { f.message = fmt.Sprintf(format, args...) }

func TestUntil(t *testing.T) {
	for trueAfter, want := range map[time.Duration]string{
		0:         "",
		Limit:     "",
		2 * Limit: "after 1m0s: it is time: still false",
	} {
		synctest.Test(t, func(t *testing.T) {
			f, began := &failing{TB: t}, time.Now()
			Until(f, "it is time", func() bool { return time.Since(began) >= trueAfter })
			if late := time.Since(began) - min(trueAfter, Limit); f.message != want || late < 0 || late > maxPause {
				t.Errorf("true after %v: %q, %v late; want %q", trueAfter, f.message, late, want)
			}
		})
	}
}

func TestSlowCheckGetsALastTry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		result := errors.New("first")
		err := For(time.Second, func() (err error) {
			time.Sleep(time.Hour)
			err, result = result, nil
			return err
		})
		if err != nil {
			t.Error(err)
		}
	})
}
