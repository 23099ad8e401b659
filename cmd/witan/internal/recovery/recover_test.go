package recovery

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/offline"
)

// Members that cannot start as they are must not hear that all is well.
func TestAdviseRecovery(t *testing.T) {
	t.Parallel()
	members := []cluster.Member{{ID: 1, Name: "a"}, {ID: 2, Name: "b"}, {ID: 3, Name: "c"}}
	damaged := offline.Survivor{Damage: offline.Damage{Faults: []string{"a table"}, UsersLost: true}}
	moved := offline.Survivor{Advertised: []string{"http://new:2380"}}
	for want, all := range map[string][]offline.Survivor{
		"witan recover --apply --salvage --without-users a\n": {damaged},
		"auth may be DISABLED":                                {damaged},
		"witan recover --apply a\n":                           {{}, damaged},
		"Then replace each member":                            {{}, {}, damaged},
		"that the others have lost":                           {{}, {}, {Rejected: "it differs"}},
		"--apply DIR\n":                                       {{Rejected: "it is old"}, {Rejected: "it is old"}, {}},
		"a: witan recover a b\n  For the steps to go on with the data of c: witan recover c\n": {
			{OtherPasts: []string{"c"}}, {OtherPasts: []string{"c"}}, {OtherPasts: []string{"a", "b"}},
		},

		"witanctl member update 1 ": {moved, moved, moved},
	} {
		for i := range all {
			all[i].Dir, all[i].Self, all[i].Members = members[i].Name, members[i], members[:len(all)]
		}
		var out strings.Builder
		if adviseRecovery(&out, &all[0], all); !strings.Contains(out.String(), want) || strings.Contains(out.String(), "No recovery") {
			t.Errorf("want %q:\n%s", want, &out)
		}
	}
}
