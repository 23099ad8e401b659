package grpcserver

import (
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/budget"
)

func TestUnsentResponsesCountLessThanTwiceTheirSize(t *testing.T) {
	const responses = 16
	for _, size := range []int{17 << 10, 33 << 10, 100 << 10, 257 << 10, 1 << 20, maxPooled + 1} {
		memory := budget.New(1 << 30)
		u := unsent{share: memory.Share(), watching: true}
		var held []*[]byte
		for range responses {
			held = append(held, u.Get(size))
		}
		if each := (int(memory.Used()) + allowance) / responses; each < size || each >= 2*size {
			t.Errorf("a response of %d bytes counts as %d", size, each)
		}
		for _, b := range held {
			u.Put(b)
		}
		if memory.Used() != 0 {
			t.Errorf("%d bytes stay after responses of %d", memory.Used(), size)
		}
	}
}
