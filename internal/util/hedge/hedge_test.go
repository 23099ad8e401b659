package hedge

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestDo(t *testing.T) {
	// Each call succeeds (+), fails (-), is silent for 20 s and fails (s), or makes progress for 20 s (p).
	for calls, want := range map[string]string{
		"+": "1 <nil> []", "-": "0 EOF []", "p": "1 <nil> []", "ss-+": "4 <nil> []", "sssss": "0 EOF []", "l+": "2 <nil> [1]", // l succeeds late
	} {
		synctest.Test(t, func(t *testing.T) {
			var made atomic.Int32
			var discarded []int32
			winner, err := Do(t.Context(), func(ctx context.Context, progress func()) (int32, error) {
				n := made.Add(1)
				switch calls[n-1] {
				case 's':
					time.Sleep(20 * time.Second)
					return 0, io.EOF
				case '-':
					return 0, io.EOF
				case 'p':
					for range 20 {
						progress()
						time.Sleep(time.Second)
					}
				case 'l':
					<-ctx.Done()
				}
				return n, nil
			}, func(n int32) { discarded = append(discarded, n) })
			if got := fmt.Sprint(winner, err, discarded); got != want || int(made.Load()) != len(calls) {
				t.Errorf("%s: got %s after %d calls, want %s", calls, got, made.Load(), want)
			}
		})
	}
}
