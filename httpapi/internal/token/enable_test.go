package token

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/flatauth"
)

// An issuer may read the revision before it enables auth. Tokens from before auth was disabled stay ended.
func TestRevisionBeforeEnabling(t *testing.T) {
	t.Parallel()
	table := new(flatauth.Table)
	apply := func(c flatauth.Command) claims {
		t.Helper()
		var err error
		if table, err = table.Apply(&c); err != nil {
			t.Fatal(err)
		}
		return claims{user: flatauth.Root, version: table.Version}
	}
	expect := func(name string, c claims, want bool) {
		t.Helper()
		if got := c.holds(table, time.Now()); got != want {
			t.Errorf("%s: holds is %t, want %t", name, got, want)
		}
	}
	earlier := apply(flatauth.Command{Op: flatauth.OpAddUser, User: flatauth.Root, Hash: "hash"})
	before := apply(flatauth.Command{Op: flatauth.OpGrantRole, User: flatauth.Root, Role: flatauth.Root})
	enabled := apply(flatauth.Command{Op: flatauth.OpEnable})
	expect("just before enabling", before, true)
	expect("an earlier revision", earlier, false)

	disabled := apply(flatauth.Command{Op: flatauth.OpDisable})
	apply(flatauth.Command{Op: flatauth.OpEnable})
	expect("just before enabling again", disabled, true)
	expect("before disabling", enabled, false)

	expect("of a restored predecessor", claims{user: flatauth.Root, version: uint64(time.Now().UnixMicro())}, false)
	expect("an issuer's huge number", claims{user: flatauth.Root, version: 1<<53 - 1}, true)
}
