//go:build e2e && linux

package clienttest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// failoverLimit is the time within which the manual promises that a follower leaves a failed member.
const failoverLimit = 35 * time.Second

func TestE2EFollowersLeaveAKilledMember(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	testFailover(t, s, func() { must(t, s.Members[0].Kill()) })
}

func TestE2EFollowersLeaveAFrozenMember(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	testFailover(t, s, func() { must(t, s.Members[0].Pause()) })
}

func TestE2EFollowersLeaveACutOffMember(t *testing.T) {
	t.Parallel()
	network := links.New()
	t.Cleanup(network.Close)
	s := newSite(t, procs.Config{Links: network})
	newcomers := s.connectAll() // they have sent no request, so their first goes to the member that is cut off
	testFailover(t, s, s.cutOffFirst)
	s.request(t, "PUT", "/v2/services/later/a?ttl=600", "10.0.0.2:1000")
	for _, p := range newcomers {
		p.do("pick", args{"name": "later", "count": 1}).want(args{"10.0.0.2:1000": 1})
	}
}

func (s *site) cutOffFirst() {
	ids, err := s.IDs(s.t.Context())
	must(s.t, err)
	s.links.AddNames(ids)
	layer := links.Layer{}
	for _, other := range s.Members[1:] {
		layer[links.Pair{From: s.Members[0].Name, To: other.Name}] = links.Rule{Drop: true}
		layer[links.Pair{From: other.Name, To: s.Members[0].Name}] = links.Rule{Drop: true}
	}
	s.links.AddLayer(layer)
}

// followers is one follower of each kind.
type followers struct {
	p                                        *program
	name                                     string
	settings, file, watch, messages, leaders call
}

func startFollowers(t *testing.T, s *site, p *program) followers {
	name := "followed-" + p.name
	s.put(t, "/"+name+"/dir/version", "0")
	s.put(t, "/"+name+"/file", `{"version":0}`)
	s.request(t, "PUT", "/v2/services/"+name+"/a", "10.0.0.1:1000")
	p.awaitPick(name, "10.0.0.1:1000")
	return followers{
		p: p, name: name,
		settings: p.do("settings", args{"key": "/" + name + "/dir"}).want(args{"version": "0"}),
		file:     p.do("settings", args{"key": "/" + name + "/file", "file": true}).want(args{"version": 0}),
		watch:    p.do("watch", args{"key": "/" + name + "/watched"}).want("started"),
		messages: p.do("subscribe", args{"name": name}).want("started"),
		leaders:  p.do("observe", args{"name": name}).want("started", nil),
	}
}

// change changes what each follower follows, apart from the election.
func (f followers) change(t *testing.T, s *site, version int) {
	s.put(t, "/"+f.name+"/dir/version", fmt.Sprint(version))
	s.put(t, "/"+f.name+"/file", fmt.Sprintf(`{"version":%d}`, version))
	s.request(t, "PUT", fmt.Sprint("/v2/keys/", f.name, "/watched/", version, "?prevExist=false"), "")
	s.request(t, "POST", "/v2/topics/"+f.name+"/messages", fmt.Sprint(version))
	s.request(t, "PUT", "/v2/services/"+f.name+"/a?ttl=600", fmt.Sprint("10.0.0.1:", 1000+version))
}

func (f followers) want(version int) {
	f.settings.want(args{"version": fmt.Sprint(version)})
	f.file.want(args{"version": version})
	f.watch.want(fmt.Sprint("create /", f.name, "/watched/", version, "="))
	f.messages.want(fmt.Sprint(version))
	f.p.awaitPick(f.name, fmt.Sprint("10.0.0.1:", 1000+version))
}

// line is a lock for which a program waits between two of Go's contenders.
type line struct {
	holder *recipe.Lease
	waiter call
	later  chan error
}

func joinLine(t *testing.T, s *site, p *program) line {
	lock := recipe.Lock{Client: s.goes, Dir: "/locks/line-" + p.name, TTL: time.Minute}
	holder, err := lock.Acquire(t.Context())
	must(t, err)
	t.Cleanup(holder.Detach)
	l := line{holder, p.do("lock", args{"name": "line-" + p.name}), make(chan error, 1)}
	s.await(t, "/v2"+lock.Dir, `"waiterCount":1`)
	go func() {
		lease, err := lock.Acquire(t.Context())
		if err == nil {
			lease.Detach()
		}
		l.later <- err
	}()
	s.await(t, "/v2"+lock.Dir, `"waiterCount":2`)
	return l
}

// testFailover fails the member that all programs use. Each role has a program of its own, because one that has
// noticed the fault would lead the others away from the member.
func testFailover(t *testing.T, s *site, fault func()) {
	testFailoverOf(t, s, s.connectAll, fault)
}

// testFailoverOf is testFailover for programs that connectAll starts.
func testFailoverOf(t *testing.T, s *site, connectAll func() []*program, fault func()) {
	var (
		following []followers
		lines     []line
		holders   []call
		workers   []call
	)
	for _, p := range connectAll() {
		following = append(following, startFollowers(t, s, p))
	}
	for _, p := range connectAll() {
		lines = append(lines, joinLine(t, s, p))
	}
	for _, p := range connectAll() {
		workers = append(workers, p.do("work", args{"name": "idle-" + p.name}))
	}
	for _, p := range connectAll() {
		p.do("register", args{"name": "held", "address": p.name + ":1"}).ok()
		holders = append(holders, p.do("lock", args{"name": "held-" + p.name}).ok())
	}

	fault()
	failed := time.Now()
	s.request(t, "PUT", "/v2/keys/after-the-fault?ttl=17", "") // it outlasts every key that is no longer renewed
	for _, f := range following {
		f.change(t, s, 1)
		s.request(t, "POST", "/v2/elections/"+f.name+"?ttl=600", "new")
	}
	for _, f := range following {
		f.want(1)
		f.leaders.want("new")
	}
	if took := time.Since(failed); took > failoverLimit {
		t.Errorf("the followers have taken %s", took)
	}
	s.await(t, "/v2/keys/after-the-fault?quorum=true", `"errorCode":100`)

	for _, holder := range holders {
		holder.p.do("lost", holder.of()).want(false)
		holder.p.do("release", holder.of()).ok()
		wantText(t, s.request(t, "GET", "/v2/services/held?quorum=true", ""), holder.p.name+":1")
	}
	for _, l := range lines {
		must(t, l.holder.Release(t.Context()))
		l.waiter.ok()
		if len(l.later) > 0 {
			t.Fatalf("%s has lost its place in line", l.waiter.p.name)
		}
		l.waiter.p.do("release", l.waiter.of()).ok()
		must(t, await(t, l.later))
	}
	for _, worker := range workers {
		s.request(t, "POST", "/v2/queues/idle-"+worker.p.name+"/jobs", "job")
		worker.want("job 1")
	}
}

func TestE2EFollowersSurviveARollingRestart(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	testRollingRestart(t, s, s.connectAll())
}

func testRollingRestart(t *testing.T, s *site, programs []*program) {
	var following []followers
	var holders []call
	for _, p := range programs {
		following = append(following, startFollowers(t, s, p))
		holders = append(holders, p.do("lock", args{"name": p.name}).ok())
	}
	const pushes = 10
	for round, m := range s.Members {
		var pushing []call
		for _, f := range following {
			for range pushes {
				pushing = append(pushing, f.p.do("push", args{"name": f.name, "value": "job"}))
			}
		}
		must(t, m.Stop())
		for _, push := range pushing {
			push.ok()
		}
		must(t, m.Start())
		s.awaitReady(m)
		for _, f := range following {
			f.change(t, s, round+1)
			f.want(round + 1)
		}
	}
	for i, f := range following {
		f.p.do("release", holders[i].of()).ok()
		if jobs := strings.Count(s.request(t, "GET", "/v2/queues/"+f.name+"/jobs", ""), `"id"`); jobs != pushes*len(s.Members) {
			t.Errorf("%s has added %d jobs", f.p.name, jobs)
		}
	}
}

// The cluster is down, and then comes back empty.
func TestE2EOutageAndWipe(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	for range 200 { // so that the new cluster stays behind the old one
		s.put(t, "/old", "v")
	}
	dir := t.TempDir()
	cached := func(p *program, file bool) args {
		if file {
			return args{"key": "/followed-" + p.name + "/file", "file": true, "cache": filepath.Join(dir, p.name+"-file")}
		}
		return args{"key": "/followed-" + p.name + "/dir", "cache": filepath.Join(dir, p.name)}
	}
	var following []followers
	for _, p := range s.connectAll() {
		f := startFollowers(t, s, p)
		following = append(following, f)
		f.change(t, s, 1)
		f.want(1)
		p.do("settings", cached(p, false)).ok()
		p.do("settings", cached(p, true)).ok()
	}
	must(t, s.Kill())

	var restarted []call
	for i, p := range s.connectAll() {
		following[i].p.reported("Unavailable")
		following[i].p.awaitPick(following[i].name, "10.0.0.1:1001")
		p.do("set", args{"key": "/k", "value": "v"}).fails("Unavailable")
		p.do("lock", args{"name": "l", "timeout": 0.2}).fails("WaitTimeout")
		p.do("settings", args{"key": "/other"}).fails("Unavailable")
		p.do("settings", args{"key": "/other", "cache": cached(p, false)["cache"]}).fails("Unavailable")
		p.do("settings", cached(p, true)).want(args{"version": 1})
		restarted = append(restarted, p.do("settings", cached(p, false)).want(args{"version": "1"}))
	}

	for _, m := range s.Members {
		must(t, m.Wipe())
	}
	must(t, s.Start())
	s.awaitReady(s.Members...)
	for i, f := range following {
		f.change(t, s, 2)
		for _, stream := range []call{f.watch, f.messages, f.leaders} {
			stream.fails("ClusterReplaced")
		}
		f.p.reported("ClusterReplaced")
		f.settings.want(args{"version": "2"})
		f.file.want(args{"version": 2})
		f.p.awaitPick(f.name, "10.0.0.1:1002")
		restarted[i].p.reported("ClusterReplaced")
		restarted[i].want(args{"version": "2"})
	}
}

// A load balancer sends the follower to a member that is cut off, and so has older values.
func TestE2ENoOlderValues(t *testing.T) {
	t.Parallel()
	network := links.New()
	t.Cleanup(network.Close)
	s := newSite(t, procs.Config{Links: network})
	front := newProxy(t, s.last().Client)
	var following []followers
	for _, l := range drivers.Languages() {
		following = append(following, startFollowers(t, s, connect(t, l, front.URL)))
	}
	s.cutOffFirst()
	for _, f := range following {
		f.change(t, s, 1)
		f.want(1)
	}
	front.point(t, s.Members[0].Client)
	front.CloseClientConnections() // so the next polls come before the member's data exceeds their maxStale
	var reads []call
	for _, f := range following {
		reads = append(reads, f.p.do("get", args{"key": "/" + f.name + "/dir/version"}))
	}
	s.outlast(t, 22) // two polls
	for i, f := range following {
		reads[i].fails("Unavailable")
		f.p.reported("Unavailable")
		f.settings.pending()
		f.file.pending()
		f.p.do("pick", args{"name": f.name, "count": 1}).want(args{"10.0.0.1:1001": 1})
	}
	front.point(t, s.last().Client)
	for _, f := range following {
		f.change(t, s, 2)
		f.want(2)
	}
}

// A watch that has missed changes must say so.
func TestE2EHistoryCleared(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1, Extra: []string{"--event-history", "1000"}})
	ops := strings.Repeat(`{"op":"set","key":"/busy","value":"v"},`, 999)
	poll.Until(t, "the history has wrapped", func() bool {
		s.request(t, "POST", "/v2/batch", `{"ops":[`+ops+`{"op":"check","key":"/busy","prevExist":true}]}`)
		return strings.Contains(s.request(t, "GET", "/v2/events?since=6&limit=1", ""), `"errorCode":401`)
	})
	for _, p := range s.connectAll() {
		p.do("watch", args{"key": "/busy", "after": 5}).want("started").fails("HistoryCleared")
	}
}

// The member has closed the program's idle connection. A write over it would have an unknown outcome.
func TestE2EWriteAfterARestart(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	programs := s.connectAll()
	write := func() {
		for _, p := range programs {
			p.do("set", args{"key": "/k", "value": "v"}).ok()
		}
	}
	write()
	must(t, s.last().Stop())
	must(t, s.Start())
	s.awaitReady(s.last())
	write()
}

// After a restore the indexes are higher, so only the cluster's ID shows that the values may be older.
func TestE2EAnotherClusterAtTheEndpoint(t *testing.T) {
	t.Parallel()
	first := newSite(t, procs.Config{Members: 1})
	second := newSite(t, procs.Config{Members: 1})
	first.put(t, "/app/k", "first")
	for range 20 {
		second.put(t, "/app/k", "second")
	}
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, first.last().Client)
		p := connect(t, l, front.URL)
		settings := p.do("settings", args{"key": "/app"}).want(args{"k": "first"})
		watch := p.do("watch", args{"key": "/app"}).want("started")
		front.point(t, second.last().Client)
		front.CloseClientConnections()
		watch.fails("ClusterReplaced")
		p.reported("ClusterReplaced")
		settings.want(args{"k": "second"})
	})
}
