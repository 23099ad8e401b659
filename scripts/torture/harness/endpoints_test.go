package harness

import "testing"

func TestEndpoints(t *testing.T) {
	e := &Endpoints{}
	for _, url := range []string{"a", "b", "c"} {
		e.Add(url)
	}
	e.Remove(1)
	if e.Next(0) != 2 || e.Next(2) != 0 || e.Next(1) != 2 || e.URL(1) != "" || e.Len() != 3 {
		t.Errorf("after 0 comes %d, after 1 %d, after 2 %d", e.Next(0), e.Next(1), e.Next(2))
	}
	e.Remove(2)
	if e.Next(0) != 0 {
		t.Errorf("after the last comes %d", e.Next(0))
	}
}
