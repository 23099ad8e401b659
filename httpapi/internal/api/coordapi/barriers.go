package coordapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/internal/coord"
)

// maxBarrierCount bounds the work of a round, in which each waiter reads all others.
const maxBarrierCount = 1000

func awaitBarrier(c *call) error {
	b := coord.Barrier{Count: c.number("count", 0, maxBarrierCount), Terms: coord.Terms{Store: c.store, Dir: c.dir, Once: c.once()}}
	b.Value, _ = c.text("name")
	b.Expected, b.TTL = c.all("expect"), c.ttl()
	until := c.timeout()
	if wait, given := c.wait(); given && !wait { // a barrier waits unless it is told not to
		until = coord.NoWait
	}
	for _, name := range append([]string{b.Value}, b.Expected...) {
		c.checkLength("the name of a waiter", name)
		c.checkText("the name of a waiter", name)
	}
	if err := c.finish(); err != nil { // a misspelled count is not a missing one
		return err
	}
	if b.Count == 0 {
		c.fail(`"count" is missing: say how many must wait at the same time`)
	} else if err := b.Validate(); err != nil {
		if len(b.Expected) == 1 && strings.Contains(b.Expected[0], ",") {
			err = fmt.Errorf(`%w; give "expect" once for each name`, err)
		}
		c.fail("%v", err)
	}
	if err := c.begin(); err != nil {
		return err
	}
	err := b.Wait(c.ctx, until)
	if late, ok := errors.AsType[*coord.IncompleteError](err); ok {
		return c.respond(http.StatusConflict, map[string]any{
			"message": late.Error(), "count": late.Count, "present": orEmpty(late.Present), "left": orEmpty(late.Left), "missing": orEmpty(late.Missing),
		})
	}
	if err != nil {
		return err
	}
	return c.respond(http.StatusOK, map[string]any{"count": b.Count, "passed": true})
}

// orEmpty keeps JSON from showing a list as null.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
