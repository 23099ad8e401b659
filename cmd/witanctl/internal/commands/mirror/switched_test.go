package mirror_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// keyspace writes and reads one side of a copy in either API.
type keyspace struct {
	put    func(key, value string)
	remove func(key string)
	get    func(key string) string // "" if it is missing
}

func (s server) keyspace() keyspace {
	return keyspace{func(key, value string) { s.set(key, value, nil) }, s.remove, func(key string) string {
		r, err := s.Get(s.t.Context(), key, nil)
		if err != nil {
			return ""
		}
		return r.Node.Value
	}}
}

func (s v3server) keyspace() keyspace {
	return keyspace{
		func(key, value string) { s.put(key, value, 0) },
		func(key string) { s.txn(clientv3.OpDelete(key, clientv3.WithPrefix())) },
		func(key string) string { return string(s.key(key).GetValue()) },
	}
}

// switched is a migration of the keys below dir that has been reported as safe.
type switched struct {
	v3pair
	dir      string
	old, new keyspace
	line     string
	out      output
	stop     func() int
}

func (s *switched) follow(until string) {
	s.out, s.stop = s.start(s.line)
	s.out.await(s.t, until)
}

// sync returns when the source's earlier changes have been handled.
func (s *switched) sync() {
	s.t.Helper()
	stamp := time.Now().String()
	s.old.put(s.dir+"/sync", stamp)
	binaries.Eventually(s.t, "migrate copies a change", func() bool {
		if text := s.out.String(); strings.Contains(text, "have changed") {
			s.t.Fatalf("migrate has stopped:\n%s", text)
		}
		return s.new.get(s.dir+"/sync") == stamp
	})
}

func (s *switched) expectConflict(key, value string) {
	s.t.Helper()
	s.out.await(s.t, fmt.Sprintf("have changed %q", s.dir+key))
	if code, got := s.stop(), s.new.get(s.dir+key); code != 1 || got != value {
		s.t.Errorf("exit code %d, and the destination has %q instead of %q", code, got, value)
	}
}

func TestAfterTheSwitch(t *testing.T) {
	t.Parallel()
	from, to := binaries.Start(t), binaries.Start(t)
	begin := func(t *testing.T, mode string) *switched {
		t.Parallel()
		s := &switched{v3pair: connectV3(t, from, to), dir: fmt.Sprintf("/%x", t.Name())}
		s.old, s.new = s.from.keyspace(), s.to.keyspace()
		if mode != "--api 2" {
			s.new = s.destination.keyspace()
		}
		if mode == "--api 3" {
			s.old = s.source.keyspace()
		}
		s.line = fmt.Sprint("migrate --follow ", mode, " ", s.dir, " --state-file ", filepath.Join(t.TempDir(), "state"))
		s.old.put(s.dir+"/d/k", "old")
		return s
	}
	for _, mode := range []string{"--api 2", "--api 3", "--to-api 3"} {
		t.Run(mode+" only the source is written", func(t *testing.T) { testOnlyTheSource(begin(t, mode)) })
		t.Run(mode+" conflicts", func(t *testing.T) { testConflicts(begin(t, mode)) })
		if mode == "--api 3" {
			t.Run(mode+" leases", func(t *testing.T) { testRenewedLease(begin(t, mode)) })
		} else {
			t.Run(mode+" TTLs", func(t *testing.T) { testRenewedTTL(begin(t, mode), mode == "--to-api 3") })
			t.Run(mode+" directories", func(t *testing.T) { testDirectoryTTLs(begin(t, mode)) })
		}
	}
}

func testOnlyTheSource(s *switched) {
	s.follow("Safe to switch")
	write := func(round int) {
		for i := range 20 {
			s.old.put(s.dir+"/hot", fmt.Sprint(round, i))
			s.old.put(fmt.Sprint(s.dir, "/d/", i%3), fmt.Sprint(round, i))
			if i%7 == round {
				s.old.remove(s.dir + "/d")
			}
		}
	}
	write(1)
	s.new.put(s.dir+"/unrelated", "client") // no reason to stop
	write(2)
	s.sync()
	s.stop()
	state := s.line[strings.LastIndex(s.line, " ")+1:]
	saved, err := os.ReadFile(state)
	s.source.check(nil, err)
	write(3)
	s.follow("Resumed")
	s.sync()
	s.stop()

	s.source.check(nil, os.WriteFile(state, saved, 0o600)) // as after a crash between a write and the saving of the state
	s.follow("Resumed")
	write(4)
	s.sync()
	for _, key := range []string{"/hot", "/d/0", "/d/1", "/d/2", "/d/k"} {
		if want, got := s.old.get(s.dir+key), s.new.get(s.dir+key); got != want {
			s.t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}

func testConflicts(s *switched) {
	key := s.dir + "/d/k"
	for i, tc := range []struct {
		client, source func()
		named, stays   string
	}{
		{func() { s.new.put(key, "client") }, func() { s.old.put(key, "late") }, "/d/k", "client"},
		{func() { s.new.put(key, "old") }, func() { s.old.remove(key) }, "/d/k", "old"},
		{func() { s.new.remove(key) }, func() { s.old.put(key, "late") }, "/d/k", ""},
		{func() { s.new.put(key+"2", "client") }, func() { s.old.put(key+"2", "late") }, "/d/k2", "client"},
		{func() { s.new.put(key, "client") }, func() { s.old.remove(s.dir + "/d") }, "/d/k", "client"},
	} {
		s.old.put(key, "old")
		s.run(strings.Replace(s.line, "--follow", "--overwrite", 1), 0, "Safe to switch")
		if restarts := i%2 == 0; restarts {
			tc.client()
			tc.source()
			s.follow("Resumed")
		} else {
			s.follow("Resumed")
			tc.client()
			s.sync()
			tc.source()
		}
		s.expectConflict(tc.named, tc.stays)
	}
}

func testRenewedTTL(s *switched, toV3 bool) {
	leader, dead, dir := s.dir+"/leader", s.dir+"/dead", s.dir+"/session"
	long, short := &client.SetOptions{TTL: time.Hour}, &client.SetOptions{TTL: time.Second, Refresh: true, PrevExist: new(true)}
	s.from.set(leader, "pg1", long)
	s.from.set(dir, "", &client.SetOptions{Dir: true, TTL: time.Hour})
	s.from.set(dir+"/k", "1", nil)
	s.follow("Safe to switch")
	if toV3 {
		s.destination.put(leader, "pg1", s.destination.grant(0, 2*hour))
		s.destination.put(dir+"/k", "1", s.destination.grant(0, 2*hour))
	} else {
		s.to.set(leader, "pg1", &client.SetOptions{TTL: 2 * time.Hour})
		s.to.set(dir, "", &client.SetOptions{Dir: true, TTL: 2 * time.Hour, PrevExist: new(true)})
	}
	s.sync()
	s.stop()
	s.from.set(leader, "", &client.SetOptions{TTL: 3 * time.Second, Refresh: true, PrevExist: new(true)})
	s.follow("Resumed") // it must not copy the short TTL either
	s.from.set(dead, "1", &client.SetOptions{TTL: time.Second})
	short.Dir = true
	s.from.set(dir, "", short)
	binaries.Eventually(s.t, "the source's keys expire", func() bool { return s.old.get(leader)+s.old.get(dead)+s.old.get(dir+"/k") == "" })
	s.from.set(dead, "2", &client.SetOptions{TTL: time.Second}) // its copy may still be there
	s.sync()
	binaries.Eventually(s.t, "a key that nobody renews expires", func() bool { return s.old.get(dead)+s.new.get(dead) == "" })
	if got := s.new.get(leader) + s.new.get(dir+"/k"); got != "pg11" {
		s.t.Errorf("the renewed keys have %q", got)
	}
	s.from.set(dead+"/k", "1", nil)
	s.from.set(dead, "", &client.SetOptions{Dir: true, TTL: time.Second, PrevExist: new(true)})
	s.sync()
	binaries.Eventually(s.t, "a directory expires", func() bool { return s.old.get(dead+"/k") == "" })
	s.from.set(dead+"/k", "2", nil)
	s.sync()
	if r, err := s.to.Get(s.t.Context(), dead, nil); s.new.get(dead+"/k") != "2" || (err == nil && r.Node.Expiration != nil) {
		s.t.Error("a new key would expire with the old directory")
	}
	s.from.set(leader, "pg2", long)
	s.expectConflict("/leader", "pg1")
}

// testDirectoryTTLs has only the source written, until its last step.
func testDirectoryTTLs(s *switched) {
	dir := func(key string, ttl time.Duration) {
		s.from.set(s.dir+key, "", &client.SetOptions{Dir: true, TTL: ttl})
	}
	retime := func(key string, ttl time.Duration, isDir, refresh bool) {
		s.from.set(s.dir+key, "", &client.SetOptions{Dir: isDir, TTL: ttl, Refresh: refresh, PrevExist: new(true)})
	}
	dir("/empty", time.Hour)
	for _, name := range []string{"/renewed", "/persists"} {
		dir(name, time.Hour)
		s.old.put(s.dir+name+"/k", "1")
	}
	s.old.put(s.dir+"/file", "1")
	s.old.put(s.dir+"/permanent", "1")
	s.from.set(s.dir+"/long", "1", &client.SetOptions{TTL: time.Hour})
	s.follow("Safe to switch")

	retime("/permanent", time.Second, false, true)
	retime("/long", time.Second, false, true)
	binaries.Eventually(s.t, "keys whose TTLs were shortened go", func() bool { return s.new.get(s.dir+"/permanent")+s.new.get(s.dir+"/long") == "" })
	s.sync()
	s.stop()

	s.new.remove(s.dir + "/renewed") // as if they had expired meanwhile
	s.new.remove(s.dir + "/persists")
	retime("/persists", 0, true, false)
	dir("/new", time.Hour)
	dir("/file", time.Second)
	binaries.Eventually(s.t, "the directory expires", func() bool {
		_, err := s.from.Get(s.t.Context(), s.dir+"/file", nil)
		return client.IsMissing(err)
	})
	s.from.set(s.dir+"/file/sub/k", "1", &client.SetOptions{TTL: time.Hour})
	s.follow("Resumed")
	s.sync()
	got := []string{s.new.get(s.dir + "/renewed/k"), s.new.get(s.dir + "/persists/k"), s.new.get(s.dir + "/file/sub/k"), s.new.get(s.dir + "/file")}
	if fmt.Sprintf("%q", got) != `["1" "1" "1" ""]` {
		s.t.Errorf("the destination has %q", got)
	}

	s.new.put(s.dir+"/d/client", "1")
	retime("/d", time.Second, true, false)
	s.expectConflict("/d/client", "1")
}

func testRenewedLease(s *switched) {
	const shortTTL = 6
	held, revoked := s.source.grant(0, hour), s.source.grant(0, hour)
	leader, instance, released := s.dir+"/leader", s.dir+"/instance", s.dir+"/released"
	s.source.put(released, "1", s.source.grant(0, hour))
	s.source.put(leader, "pg1", held)
	s.source.put(instance, "1", revoked)
	s.follow("Safe to switch")
	s.stop()
	s.new.remove(released)
	s.follow("Resumed")
	s.sync()
	if s.new.get(released) != "" {
		s.t.Error("a key that its holder has deleted is back")
	}
	s.old.remove(released)
	s.source.revoke(revoked)
	binaries.Eventually(s.t, "a revocation is copied", func() bool { return s.new.get(instance) == "" && s.destination.granted(revoked) == 0 })

	// The holders of these leases renew them only at the destination.
	switching, bare := s.source.grant(0, shortTTL), s.source.grant(0, shortTTL)
	s.source.put(instance, "2", switching)
	binaries.Eventually(s.t, "the source's leases expire", func() bool {
		for _, id := range []clientv3.LeaseID{switching, bare} {
			_, _ = s.destination.KeepAliveOnce(s.t.Context(), id) // it may not be copied yet
		}
		return s.source.granted(switching)+s.source.granted(bare) == 0
	})
	s.sync()
	if s.new.get(instance) != "2" || s.destination.granted(bare) != shortTTL {
		s.t.Error("a key or a lease that a client renews is gone")
	}
	binaries.Eventually(s.t, "the copy expires by itself", func() bool { return s.new.get(instance) == "" })

	binaries.Eventually(s.t, "a renewal is clearly later than migrate's", func() bool {
		r, err := s.destination.TimeToLive(s.t.Context(), held)
		return err == nil && r.TTL < hour-6
	})
	s.destination.check(s.destination.KeepAliveOnce(s.t.Context(), held))
	s.source.revoke(held)
	s.out.await(s.t, "The destination still has 1 key")
	s.source.put(leader, "pg2", s.source.grant(0, hour))
	s.expectConflict("/leader", "pg1")
}
