package membership

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// bootstrapped returns the table of a cluster of initial members 1…n that have all started.
func founded(t *testing.T, members, groups int) *State {
	t.Helper()
	id := &datadir.Identity{Groups: groups, Removed: []uint64{99}}
	for i := range uint64(members) {
		id.Members = append(id.Members, datadir.Member{ID: i + 1, PeerURLs: []string{fmt.Sprintf("http://m%d:2380", i+1)}})
	}
	m := NewState(id)
	for i := range uint64(members) {
		res := do(t, m, command{Op: opPublish, ID: i + 1, Name: fmt.Sprintf("m%d", i+1), Instance: i + 1, Boots: 1, Nonce: i + 1})
		if res.status != done {
			t.Fatalf("member %d cannot publish: %d", i+1, res.status)
		}
	}
	return m
}

var logIndex uint64 // of the test's only log; tests of this package do not run in parallel

func do(t *testing.T, m *State, cmd command) result {
	t.Helper()
	logIndex++
	return m.table.apply(&cmd, logIndex)
}

func add(id uint64, strict bool) command {
	return command{Op: opAdd, ID: id, PeerURLs: []string{fmt.Sprintf("http://m%d:2380", id)}, Nonce: id, Strict: strict}
}

func remove(id uint64, strict bool) command {
	return command{Op: opRemove, ID: id, Nonce: id, Strict: strict}
}

// settle lets every group apply the change in progress.
func settle(t *testing.T, m *State) {
	t.Helper()
	for m.table.Change != nil {
		c := m.table.Change
		do(t, m, command{Op: opReached, Change: c.ID, Shard: c.Pending[len(c.Pending)-1]})
	}
}

func TestTable(t *testing.T) {
	for _, tc := range []struct {
		name    string
		members int
		before  []command // each settled before the next
		cmd     command
		want    status
		reason  string
	}{
		{"add", 3, nil, add(4, true), done, ""},
		{"add to one", 1, nil, add(2, true), done, ""},
		{"add a second unstarted to one", 1, []command{add(2, true)}, add(3, true), unsafeChange, "fewer than the quorum of 2"},
		{"add a second unstarted to three", 3, []command{add(4, true)}, add(5, true), done, ""},
		{"add a third unstarted to three", 3, []command{add(4, true), add(5, true)}, add(6, true), unsafeChange, "make 6 of which 3"},
		{"add a third unstarted, not strict", 3, []command{add(4, true), add(5, true)}, add(6, false), done, ""},
		{"add with a taken URL", 3, nil, command{Op: opAdd, ID: 4, PeerURLs: []string{"http://m2:2380"}}, peerURLTaken, ""},
		{"add with a taken id", 3, nil, command{Op: opAdd, ID: 2, PeerURLs: []string{"http://x:2380"}, Nonce: 5}, idTaken, ""},
		{"add with a removed id", 3, []command{remove(3, true)}, add(3, true), idTaken, ""},
		{"add with an id from before the cluster", 3, nil, add(99, true), idTaken, ""},
		{"remove", 3, nil, remove(2, true), done, ""},
		{"remove one that has not started", 3, []command{add(4, true)}, remove(4, true), done, ""},
		{"remove a started one beside one that has not", 1, []command{add(2, true)}, remove(1, false), unsafeChange, "none of the other members"},
		{"remove the last", 1, nil, remove(1, false), unsafeChange, "last member"},
		{"remove too many", 2, []command{add(3, true), add(4, false)}, remove(1, true), unsafeChange, "of which 1 have started"},
		{"remove again", 3, []command{remove(2, true)}, remove(2, true), memberRemoved, ""},
		{"remove nobody", 3, nil, remove(7, true), noMember, ""},
		{"update", 3, nil, command{Op: opUpdate, ID: 2, PeerURLs: []string{"http://y:2380"}}, done, ""},
		{"update to its own", 3, nil, command{Op: opUpdate, ID: 2, PeerURLs: []string{"http://m2:2380"}}, done, ""},
		{"update to another's", 3, nil, command{Op: opUpdate, ID: 2, PeerURLs: []string{"http://m3:2380"}}, peerURLTaken, ""},
		{"update nobody", 3, nil, command{Op: opUpdate, ID: 7}, noMember, ""},
		{"update a removed one", 3, []command{remove(2, true)}, command{Op: opUpdate, ID: 2}, memberRemoved, ""},
		{"start again", 3, nil, command{Op: opPublish, ID: 2, Name: "m2", Instance: 2, Boots: 2, Nonce: 7}, done, ""},
		{"publish twice", 3, nil, command{Op: opPublish, ID: 2, Name: "m2", Instance: 2, Boots: 1, Nonce: 2}, done, ""},
		{"start from a copy", 3, nil, command{Op: opPublish, ID: 2, Name: "m2", Instance: 2, Boots: 1, Nonce: 7}, rolledBack, ""},
		{"start from an older copy", 3, nil, command{Op: opPublish, ID: 2, Name: "m2", Instance: 2, Boots: 0, Nonce: 7}, rolledBack, ""},
		{"start from nothing", 3, nil, command{Op: opPublish, ID: 2, Name: "m2", Instance: 5, Boots: 1, Nonce: 7}, otherInstance, ""},
		{"start when removed", 3, []command{remove(2, true)}, command{Op: opPublish, ID: 2, Instance: 2, Boots: 2}, memberRemoved, ""},
		{"claim", 3, []command{add(4, true)}, command{Op: opClaim, ID: 4, Instance: 5}, done, ""},
		{"claim twice", 3, []command{add(4, true), {Op: opClaim, ID: 4, Instance: 5}}, command{Op: opClaim, ID: 4, Instance: 5}, done, ""},
		{"claim what another has", 3, []command{add(4, true), {Op: opClaim, ID: 4, Instance: 5}}, command{Op: opClaim, ID: 4, Instance: 6}, otherInstance, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := founded(t, tc.members, 2)
			for _, cmd := range tc.before {
				if res := do(t, m, cmd); res.status != done {
					t.Fatalf("%+v ended with %d", cmd, res.status)
				}
				settle(t, m)
			}
			res := do(t, m, tc.cmd)
			if res.status != tc.want || !strings.Contains(res.reason, tc.reason) {
				t.Errorf("status %d (%s), want %d (%s)", res.status, res.reason, tc.want, tc.reason)
			}
		})
	}
}

// A second change waits until the first is complete in all groups.
func TestOneChangeAtATime(t *testing.T) {
	m := founded(t, 3, 4)
	first := do(t, m, add(4, true))
	if again := do(t, m, add(4, true)); again.change != first.change {
		t.Errorf("the same command sent twice waits for change %d, want %d", again.change, first.change)
	}
	for len(m.table.Change.Pending) > 1 {
		for _, cmd := range []command{add(5, false), remove(2, false)} {
			if res := do(t, m, cmd); res.status != changePending || !strings.Contains(res.reason, "addition of member 4") {
				t.Fatalf("%s during an addition: %d (%s)", cmd.Op, res.status, res.reason)
			}
		}
		do(t, m, command{Op: opReached, Change: first.change, Shard: m.table.Change.Pending[0]})
		do(t, m, command{Op: opReached, Change: first.change + 1000, Shard: m.table.Change.Pending[0]}) // of another change
	}
	settle(t, m)
	removal := do(t, m, remove(4, true))
	if again := do(t, m, remove(4, true)); removal.status != done || again.change != removal.change {
		t.Errorf("a removal asked for twice waits for change %d, want %d", again.change, removal.change)
	}
	if got := m.table.members(); len(got) != 3 {
		t.Errorf("a member that is to leave is shown: %v", got)
	}
}

// A replica that is restored from a snapshot reaches the same table as the original.
func TestTableSnapshot(t *testing.T) {
	m := founded(t, 3, 2)
	do(t, m, add(4, true))
	var saved strings.Builder
	if err := m.SaveSnapshot(&saved, nil, nil); err != nil {
		t.Fatal(err)
	}
	restored := NewState(&datadir.Identity{Groups: 2})
	if err := restored.RecoverFromSnapshot(strings.NewReader(saved.String()), nil, nil); err != nil {
		t.Fatal(err)
	}
	settle(t, m)
	settle(t, restored)
	if diff := cmp.Diff(asJSON(t, m.table), asJSON(t, restored.table)); diff != "" {
		t.Errorf("the restored table differs (-want +got):\n%s", diff)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	b, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
