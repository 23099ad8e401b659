//go:build e2e

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// TestE2ESnapshotWaitsForRoom has a member come back whose disk could hold the snapshot, but not the store
// that is built from it too.
func TestE2ESnapshotWaitsForRoom(t *testing.T) {
	settings, dirs := membersNamed(t, "a", "b", "c"), []string{t.TempDir(), t.TempDir(), smallDisk(t)}
	members := startMembers(t, settings, dirs, "--snapshot-count", "20")
	members[2].Stop(t, syscall.SIGTERM)
	var last string
	for i := range 300 {
		last = incompressible()
		putWhenAccepted(t, members[0], fmt.Sprint("/k", i), last)
	}
	free := fillDisk(t, dirs[2], 70<<20)

	m := launchMember(t, dirs[2], settings[2]...)
	m.awaitLog(t, "a snapshot was refused")
	poll.Until(t, "the partial snapshot is deleted", func() bool {
		partial, err := filepath.Glob(filepath.Join(dirs[2], "raft/*/*/*/*/*.receiving"))
		return err == nil && len(partial) == 0
	})
	free()
	m.await(t)
	if _, value := get(t, m.url+"/v2/keys/k299?raw=true"); value != last {
		t.Errorf("the last value is %.100s", value)
	}
}

// TestE2EOutdatedStoreGivesWay has the keys shrink while a member is away. Its disk has room for the snapshot
// only without its old store.
func TestE2EOutdatedStoreGivesWay(t *testing.T) {
	settings, dirs := membersNamed(t, "a", "b", "c"), []string{t.TempDir(), t.TempDir(), smallDisk(t)}
	flags := []string{"--snapshot-count", "20", "--event-history", "10", "--keep-versions", "0"} // or old values fill the snapshot
	members := startMembers(t, settings, dirs, flags...)
	for i := range 500 {
		putWhenAccepted(t, members[2], fmt.Sprint("/k", i), incompressible())
	}
	members[2].Stop(t, syscall.SIGTERM)
	var last string
	for i := range 500 {
		if last = "small"; i >= 350 {
			last = incompressible()
		}
		putWhenAccepted(t, members[0], fmt.Sprint("/k", i), last)
	}
	fillDisk(t, dirs[2], 30<<20)

	m := launchMember(t, dirs[2], slices.Concat(settings[2], flags)...)
	m.awaitLog(t, "an outdated store takes the room")
	m.await(t)
	if _, value := get(t, m.url+"/v2/keys/k499?raw=true"); value != last {
		t.Errorf("the last value is %.100s", value)
	}
}

// TestE2EUnfinishedStoreFillsTheDisk leaves not even room for the identity, which every start saves.
func TestE2EUnfinishedStoreFillsTheDisk(t *testing.T) {
	dir := smallDisk(t)
	startProcess(t, dir).Stop(t, syscall.SIGTERM)
	unfinished := filepath.Join(dir, "group-0", "db-2")
	if err := os.Mkdir(unfinished, 0o700); err != nil {
		t.Fatal(err)
	}
	fillDisk(t, dir, 0)
	if err := os.Rename(filepath.Join(dir, "..", "others"), filepath.Join(unfinished, "000001.vlog")); err != nil {
		t.Fatal(err)
	}
	putWhenAccepted(t, startProcess(t, dir), "/k", "v")
}
