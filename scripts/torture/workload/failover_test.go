package workload

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// acks returns one acknowledged write for every 10 ms in [from, to).
func acks(from, to time.Duration) []*history.Op {
	var out []*history.Op
	for at := from; at < to; at += 10 * time.Millisecond {
		out = append(out, &history.Op{Outcome: history.OK, Return: at})
	}
	return out
}

func TestFailoverGap(t *testing.T) {
	lost := 2 * time.Second
	twoGaps := append(append(acks(0, lost), acks(2500*time.Millisecond, 3*time.Second)...), acks(4*time.Second, lost+FailoverWindow)...)
	for name, c := range map[string]struct {
		ops  []*history.Op
		want time.Duration
	}{
		"none to speak of":     {acks(0, lost+FailoverWindow), 10 * time.Millisecond},
		"the longer of two":    {twoGaps, 1010 * time.Millisecond},
		"never over":           {acks(0, lost), FailoverWindow + 10*time.Millisecond},
		"only before the loss": {append(acks(500*time.Millisecond, lost), acks(lost, lost+FailoverWindow)...), 10 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := FailoverGap(c.ops, lost)
			if err != nil || got != c.want {
				t.Errorf("got %v, %v, want %v", got, err, c.want)
			}
		})
	}
	if _, err := FailoverGap(acks(lost, lost+FailoverWindow), lost); err == nil {
		t.Error("a run without writes before the loss was measured")
	}
}
