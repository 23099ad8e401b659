package mirror_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// standby is a source with a mirror for each pair of APIs, which has copied the key /app/old.
type standby struct {
	v3pair
	primary *binaries.Member
	dir     string
	lines   []string
}

func newStandby(t *testing.T, flags ...string) *standby {
	t.Parallel()
	s := &standby{primary: binaries.Start(t, flags...), dir: t.TempDir()}
	s.v3pair = connectV3(t, s.primary, binaries.Start(t))
	s.lines = []string{
		"mirror --overwrite --state-file " + filepath.Join(s.dir, "v2"),
		"mirror --overwrite --api 3 /app/ --state-file " + filepath.Join(s.dir, "v3"),
		"mirror --overwrite --to-api 3 --to-prefix tree --state-key tree/state",
	}
	s.write("/app/old", "1")
	s.runAll("", 0, "Copied")
	return s
}

func (s *standby) write(key, value string) {
	s.from.set(key, value, nil)
	s.source.put(key, value, 0)
}

func (s *standby) runAll(flags string, code int, text string) {
	s.t.Helper()
	for _, line := range s.lines {
		s.run(line+flags, code, text)
	}
}

func (s *standby) followAll() (outs []output) {
	for _, line := range s.lines {
		out, _ := s.start(line + " --follow")
		out.await(s.t, "Resumed")
		outs = append(outs, out)
	}
	return outs
}

func (s *standby) await(key string) {
	s.t.Helper()
	binaries.Eventually(s.t, "the standby has "+key, func() bool {
		return s.to.tree("")[key] != "" && s.destination.key(key) != nil && s.destination.key("tree"+key) != nil
	})
}

func (s *standby) restart(flags ...string) {
	s.primary.Restart(flags...)
	s.primary.AwaitHealthy()
	s.v3pair = connectV3(s.t, s.primary, &binaries.Member{URL: s.to.url}) // without the broken connections
}

func (s *standby) exec(program string, args ...string) {
	s.t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		s.t.Fatalf("%v\n%s", err, out)
	}
}

func (s *standby) restoreInto(dir string, flags ...string) {
	m := s.primary
	s.exec(binaries.Binary(s.t, "witanctl"), "backup", dir+".wbk", "--endpoints", m.URL, "--timeout", "1m", "--total-timeout", "1m")
	s.exec(binaries.Binary(s.t, "witan"), append([]string{"restore", dir + ".wbk", "--data-dir", dir, "--name", m.Name,
		"--initial-cluster", m.Name + "=" + m.PeerURL, "--initial-advertise-peer-urls", m.PeerURL}, flags...)...)
}

// stop leaves a data directory in which all writes are known to be committed.
func (s *standby) stop() {
	s.restart()
	s.primary.Kill()
}

func TestSourceLosesWrites(t *testing.T) {
	// Each prepares a data directory from before the last writes, and returns the flags to start it with.
	for name, prepare := range map[string]func(s *standby, dir string) []string{
		"wiped": func(*standby, string) []string { return nil },
		"restored": func(s *standby, dir string) []string {
			s.restoreInto(dir)
			return nil
		},
		"forced": func(s *standby, dir string) []string {
			s.stop()
			s.exec("cp", "-a", s.primary.DataDir, dir)
			s.restart()
			return []string{"--force-new-cluster"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			const stops = "may have the only copy of newer changes"
			s := newStandby(t)
			dir := filepath.Join(filepath.Dir(s.primary.DataDir), "earlier")
			flags := prepare(s, dir)
			outs := s.followAll()
			s.write("/app/today", "1")
			s.await("/app/today")
			s.restart(append(flags, "--data-dir", dir)...)
			for _, out := range outs {
				out.await(t, stops)
			}
			for _, key := range []string{"a", "b", "c", "d", "e"} { // beyond the old numbers
				s.write("/app/"+key, "1")
			}
			s.runAll("", 1, stops)
			s.runAll(" --follow", 1, stops)
			if name == "wiped" { // neither the source's new keys nor directories count
				s.runAll("", 1, stops+": 2 keys")
			}

			remove := func(suffix string) {
				s.source.check(nil, os.Remove(filepath.Join(s.dir, "v2"+suffix)))
				s.source.check(nil, os.Remove(filepath.Join(s.dir, "v3"+suffix)))
				s.destination.txn(clientv3.OpDelete("tree/state" + suffix))
			}
			remove(".founding") // as an earlier release leaves its state
			s.runAll(" --follow", 1, stops)
			s.await("/app/today")
			remove("")
			s.runAll("", 0, "Copied")
		})
	}
}

// moveOn writes other keys, beyond all earlier numbers and a history of 20 events.
func (s *standby) moveOn(compact bool) {
	for i := range 30 {
		s.write(fmt.Sprint("/app/later", i), "1")
	}
	if compact {
		s.source.check(s.source.Compact(s.t.Context(), s.source.put("other", "1", 0)))
	}
}

func (s *standby) remove(key string) {
	s.from.remove(key)
	s.source.txn(clientv3.OpDelete(key))
}

// A disk snapshot keeps the cluster id and the founding.
func TestSourceIsSetBackAndMovesOn(t *testing.T) {
	for _, tt := range []struct {
		name, key, history string
		follow             bool
	}{
		{"added", "/app/new", "1000", true},
		{"added, with a gap", "/app/new", "20", false},
		{"changed, with a gap", "/app/old", "20", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newStandby(t, "--event-history", tt.history)
			dir := filepath.Join(filepath.Dir(s.primary.DataDir), "earlier")
			s.primary.Kill()
			s.exec("cp", "-a", s.primary.DataDir, dir)
			s.restart()
			s.write(tt.key, "2")
			if tt.follow {
				var stoppers []func()
				for _, line := range s.lines {
					_, stop := s.start(line + " --follow")
					stoppers = append(stoppers, func() { stop() })
				}
				binaries.Eventually(t, "the states name the key", func() bool {
					v2, _ := os.ReadFile(filepath.Join(s.dir, "v2.founding"))
					v3, _ := os.ReadFile(filepath.Join(s.dir, "v3.founding"))
					return strings.Count(string(v2)+string(v3)+string(s.destination.key("tree/state.founding").GetValue()), `"key"`) == 2*len(s.lines)
				})
				for _, stop := range stoppers {
					stop()
				}
			} else {
				s.runAll("", 0, "Copied")
			}
			s.restart("--data-dir", dir)
			s.moveOn(tt.history == "20")
			const stops = "only copy of newer changes: 1 key"
			s.runAll(" --follow", 1, stops)
			s.runAll("", 1, stops)
		})
	}
}

// The keys that changed last are gone, as those of locks are.
func TestSetBackBehindShortLivedKeys(t *testing.T) {
	s := newStandby(t)
	dir := filepath.Join(filepath.Dir(s.primary.DataDir), "earlier")
	s.primary.Kill()
	s.exec("cp", "-a", s.primary.DataDir, dir)
	s.restart()
	out, stop := s.start(s.lines[1] + " --follow")
	out.await(t, "Resumed")
	s.write("/app/new", "1")
	for i := range 16 {
		s.write(fmt.Sprint("/app/lock", i), "1")
		s.remove(fmt.Sprint("/app/lock", i))
	}
	binaries.Eventually(t, "the state names only removed keys", func() bool {
		saved, _ := os.ReadFile(filepath.Join(s.dir, "v3.founding"))
		return strings.Count(string(saved), `"removed"`) == 16
	})
	stop()
	s.run(s.lines[1], 0, "Copied")
	s.restart("--data-dir", dir)
	s.moveOn(false)
	s.moveOn(false)
	s.run(s.lines[1], 1, "only copy of newer changes")
}

func TestGapAndWritesAtTheDestinationAreRepaired(t *testing.T) {
	s := newStandby(t, "--event-history", "20", "--groups", "4")
	for _, gap := range []bool{false, true} {
		s.write("/app/kept", "1")
		s.write("/app/last", "1")
		s.runAll("", 0, "Copied")
		s.remove("/app/last")
		s.to.set("/app/old", "stray", nil)
		s.destination.txn(clientv3.OpPut("/app/old", "stray"), clientv3.OpDelete("/app/kept"), clientv3.OpDelete("tree/app/kept"))
		if gap {
			s.moveOn(true)
		}
		s.runAll("", 0, "Copied")
		s.expectEqual("/app/", "/app/")
	}
}

func TestRecoveryWithoutLoss(t *testing.T) {
	s := newStandby(t, "--groups", "4")
	recoverSource := func() {
		s.stop()
		s.exec(binaries.Binary(t, "witan"), "recover", "--apply", s.primary.DataDir)
		s.restart()
	}
	recoverSource()
	s.write("/app/old", "written since")
	s.runAll("", 0, "lacks nothing")

	s.write("/app/old", "not copied yet")
	recoverSource()
	s.runAll("", 0, "lacks nothing")

	s.followAll()
	recoverSource()
	s.write("/app/new", "1")
	s.await("/app/new")
}

func TestPlannedMoveOfTheSource(t *testing.T) {
	s := newStandby(t)
	dir := filepath.Join(filepath.Dir(s.primary.DataDir), "moved")
	s.write("/app/moved", "1")
	s.runAll("", 0, "Copied")
	s.restoreInto(dir, "--index-bump", "1000")
	s.restart("--data-dir", dir)
	s.write("/app/old", "written since")
	s.runAll("", 0, "lacks nothing")
	s.write("/app/old", "and again")
	s.runAll("", 0, "Copied") // the version of /app/moved is older than the source's history
}
