package membership

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
)

func raise(promises map[uint64]uint64) command {
	return command{Op: opRaise, Version: 2, Promises: promises}
}

func TestRaiseNeedsEveryPromise(t *testing.T) {
	both := map[uint64]uint64{1: 1, 2: 1}
	for _, tc := range []struct {
		name     string
		before   []command
		promises map[uint64]uint64
		want     int
	}{
		{"all have promised", nil, both, 2},
		{"one has not", nil, map[uint64]uint64{1: 1}, 1},
		{"one has restarted since", []command{{Op: opPublish, ID: 2, Name: "m2", Instance: 2, Boots: 2}}, both, 1},
		{"an added member has never started", []command{add(3, false)}, both, 2},
		{"an added member has joined since", []command{add(3, false), {Op: opClaim, ID: 3, Instance: 3}}, both, 1},
		{"a member that is being removed still reads the log", []command{remove(2, false)}, map[uint64]uint64{1: 1}, 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := founded(t, 2, 1)
			for _, cmd := range tc.before {
				settle(t, m)
				do(t, m, cmd)
			}
			if err := do(t, m, raise(tc.promises)).err(); m.ClusterVersion() != tc.want || (err == nil) != (tc.want == 2) {
				t.Errorf("version %d, want %d: %v", m.ClusterVersion(), tc.want, err)
			}
		})
	}
}

func TestInitialMemberThatNeverStartedIsCheckedWhenItComes(t *testing.T) {
	id := &datadir.Identity{MemberID: 1, Groups: 1, Members: []datadir.Member{{ID: 1}, {ID: 2}}}
	id.Require(formats.Cluster)
	m := NewState(id)
	d := NewDirectory(id, m, lifecycle.New())
	do(t, m, command{Op: opPublish, ID: 1, Name: "m1", Instance: 1, Boots: 1})
	// Every peer supports the present version, so only a promise of the next one can exclude it.
	if promised := d.promised.Swap(formats.Cluster + 1); promised != formats.Cluster {
		t.Errorf("the identity has promised version %d", promised)
	}
	if err := d.Admit(2, supporting(formats.Cluster)); err == nil || errors.Is(err, peer.ErrTooOld) {
		t.Errorf("an old binary, between the promise and the rise: %v", err)
	}
	if err := d.Admit(2, supporting(formats.Cluster+1)); err != nil {
		t.Errorf("a new binary: %v", err)
	}
	if res := do(t, m, raise(map[uint64]uint64{1: 1})); res.status != done || m.ClusterVersion() != 2 {
		t.Errorf("status %d, version %d", res.status, m.ClusterVersion())
	}
}

// 0.2.0 ignores what it does not know, so below version 2 a snapshot must have nothing new.
func TestSnapshotIsPlainUntilTheVersionRises(t *testing.T) {
	m := founded(t, 1, 1)
	save := func() (saved bytes.Buffer, fields map[string]any) {
		if err := errors.Join(m.SaveSnapshot(&saved, nil, nil), json.Unmarshal(saved.Bytes(), &fields)); err != nil {
			t.Fatal(err)
		}
		return saved, fields
	}
	_, fields := save()
	for name, value := range fields {
		if !strings.Contains(" members replicas removed change auth authNonces ", " "+name+" ") && (name != "format" || value != 1.0) {
			t.Errorf("at version 1 it has %s: %v", name, value)
		}
	}
	do(t, m, raise(map[uint64]uint64{1: 1}))
	saved, fields := save()
	other := founded(t, 1, 1)
	if err := other.RecoverFromSnapshot(&saved, nil, nil); err != nil || other.ClusterVersion() != 2 || fields["format"] != 2.0 {
		t.Errorf("version %d from format %v: %v", other.ClusterVersion(), fields["format"], err)
	}
}

func supporting(version int) *peer.Claim {
	return &peer.Claim{Release: peer.Release{Supported: version, Offered: formats.ClusterInitial}}
}

func TestBinaryIsAdmittedByWhatItSupports(t *testing.T) {
	for name, tc := range map[string]struct {
		cluster, supported int
		want               error
	}{
		"it knows no versions":        {1, 0, peer.ErrOutdatedRelease},
		"0.6.0 in its own cluster":    {4, 4, peer.ErrOutdatedRelease},
		"0.11.0 at the first version": {1, 5, peer.ErrOutdatedRelease},
		"0.11.0 in its own cluster":   {5, 5, peer.ErrOutdatedRelease},
		"0.12.0 at the first version": {1, 6, nil},
		"0.12.0 in a held cluster":    {5, 6, nil},
		"0.11.0 after the rise":       {6, 5, peer.ErrTooOld},
		"a later binary":              {6, 7, nil},
	} {
		m := founded(t, 1, 1)
		d := NewDirectory(&datadir.Identity{MemberID: 1}, m, lifecycle.New())
		do(t, m, add(2, false))
		do(t, m, command{Op: opRaise, Version: tc.cluster, Promises: map[uint64]uint64{1: 1}})
		err := d.Admit(2, supporting(tc.supported))
		stops := errors.Is(err, peer.ErrTooOld)
		if !errors.Is(err, tc.want) || stops != (tc.supported > 0 && tc.supported < tc.cluster) {
			t.Errorf("%s: %v, want %v", name, err, tc.want)
		}
	}
}
