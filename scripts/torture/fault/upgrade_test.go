package fault

import (
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

func TestUpgradeOrder(t *testing.T) {
	c, err := procs.New(procs.Config{Binary: "new", OtherBinary: "old", Upgrade: true, Members: 3, Gateway: true, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if _, err := c.Add(); err != nil { // a member that joins needs no upgrade
		t.Fatal(err)
	}
	for _, want := range []string{"m0", "m1", "m2", "gateway"} {
		next := c.AwaitingUpgrade()[0]
		if next.Name != want {
			t.Fatalf("%s is next, want %s", next.Name, want)
		}
		if got := isLastOldMember(c, next); got != (want == "m2") {
			t.Errorf("isLastOldMember(%s) = %t", want, got)
		}
		next.Upgrade()
	}
	if left := c.AwaitingUpgrade(); len(left) > 0 {
		t.Errorf("%s still awaits its upgrade", left[0].Name)
	}
}
