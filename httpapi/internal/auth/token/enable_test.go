package token

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/v3auth"
)

// An issuer may read the revision before it enables auth. Tokens from before auth was disabled stay ended.
func TestRevisionBeforeEnabling(t *testing.T) {
	t.Parallel()
	table := new(v3auth.Table)
	apply := func(c v3auth.Command) claims {
		t.Helper()
		var err error
		if table, err = table.Apply(&c); err != nil {
			t.Fatal(err)
		}
		return claims{user: v3auth.Root, version: table.Version}
	}
	expect := func(name string, c claims, want bool) {
		t.Helper()
		if got := c.holds(table, time.Now()); got != want {
			t.Errorf("%s: holds is %t, want %t", name, got, want)
		}
	}
	earlier := apply(v3auth.Command{Op: v3auth.OpAddUser, User: v3auth.Root, Hash: "hash"})
	before := apply(v3auth.Command{Op: v3auth.OpGrantRole, User: v3auth.Root, Role: v3auth.Root})
	enabled := apply(v3auth.Command{Op: v3auth.OpEnable})
	expect("just before enabling", before, true)
	expect("an earlier revision", earlier, false)

	disabled := apply(v3auth.Command{Op: v3auth.OpDisable})
	apply(v3auth.Command{Op: v3auth.OpEnable})
	expect("just before enabling again", disabled, true)
	expect("before disabling", enabled, false)

	expect("of a restored predecessor", claims{user: v3auth.Root, version: uint64(time.Now().UnixMicro())}, false)
	expect("of a predecessor with 14 digits", claims{user: v3auth.Root, version: 10_000_000_000_001}, false)
	expect("an issuer's round number", claims{user: v3auth.Root, version: 1e13}, true)
	expect("an issuer's huge number", claims{user: v3auth.Root, version: 1<<53 - 1}, true)
}
