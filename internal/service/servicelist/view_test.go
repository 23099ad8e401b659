package servicelist

import (
	"context"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/service"
)

// lastTarget is a Client that records what it is asked for.
type lastTarget string

func (c *lastTarget) Call(_ context.Context, _, target string, _, _ any) error {
	*c = lastTarget(target)
	return nil
}

// A member of 0.9.0 would respond at once to a view with an index, and the caller would spin.
func TestAwaitSendsAViewThatEveryReleaseUnderstands(t *testing.T) {
	l := List{Listing: service.Listing{Index: 7, View: service.ViewWithIndex("abc.1", 7)}}
	var c lastTarget
	if err := l.Await(t.Context(), &c); err != nil || !strings.HasSuffix(string(c), "&view=abc.1&wait=true&waitIndex=8") {
		t.Errorf("requested %s: %v", c, err)
	}
}
