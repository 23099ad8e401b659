//go:build e2e && linux

package clienttest

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// A limit on the number of threads would not bind root. So the JVM's threads get stacks of 1 GiB, and the limit is on
// its address space. The driver's commands and the JVM's compilers have small stacks, so their threads still start.
const (
	hugeStacks   = "JAVA_TOOL_OPTIONS=-Xss1g -Xlog:disable"
	addressSpare = 900 << 20
)

func (p *program) limitThreads(limited bool) {
	p.t.Helper()
	if p.Language.Library != "java" {
		p.do("limit_threads", args{"limited": limited}).ok()
		return
	}
	pid := p.Cmd.Process.Pid
	var limit unix.Rlimit
	must(p.t, unix.Prlimit(pid, unix.RLIMIT_AS, nil, &limit))
	limit.Cur = limit.Max
	if limited {
		statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
		must(p.t, err)
		pages, err := strconv.Atoi(strings.Fields(string(statm))[0])
		must(p.t, err)
		limit.Cur = uint64(pages*os.Getpagesize() + addressSpare) //nolint:gosec // a size is not negative
	}
	must(p.t, unix.Prlimit(pid, unix.RLIMIT_AS, &limit, nil))
}

// The threads of a web server wait for one lock, in a container with a limit on threads.
func TestE2EThreadLimit(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	s.request(t, "POST", "/v2/locks/hot?ttl=600", "")
	inParallel(t, func(t *testing.T, l drivers.Language) {
		if l.Library == "node" {
			t.Skip("the library starts no threads")
		}
		const ttl = 5
		p := startProgram(t, l, hugeStacks, "MALLOC_ARENA_MAX=1")
		p.do("open", args{"endpoints": s.urls()}).ok()
		key := "/" + p.name + "/color"
		s.put(t, key, "blue")
		settings := p.do("settings", args{"key": "/" + p.name}).ok()
		holder := p.do("lock", args{"name": p.name, "ttl": ttl}).ok()
		s.request(t, "PUT", "/v2/services/"+p.name+"/a", "10.0.0.1:1")

		p.limitThreads(true)
		worker := p.do("work", args{"name": p.name})
		for range 20 {
			p.do("lock", args{"name": "hot"})
		}
		wantText(t, p.reported("Unavailable"), "cannot start a thread")
		picking := p.do("pick", args{"name": p.name, "count": 1})
		registering := p.do("register", args{"name": p.name + "-late", "address": "a:1", "ttl": 600})
		s.put(t, key, "green")
		settings.want(args{"color": "green"})
		p.do("get", args{"key": key}).want("green")
		s.outlast(t, ttl)
		p.do("lost", holder.of()).want(false)
		// These two need a thread, and may have found an idle one.
		_, err := picking.Next(poll.Limit)
		must(t, err)
		registered, err := registering.Next(poll.Limit)
		must(t, err)
		isListed := strings.Contains(s.request(t, "GET", "/v2/services/"+p.name+"-late?quorum=true", ""), "a:1")
		if want := map[bool]string{false: "Unavailable"}[isListed]; registered.Error != want {
			t.Errorf("register has ended with %q, and the instance is listed: %t", registered.Error, isListed)
		}

		p.limitThreads(false)
		s.put(t, key, "red")
		settings.want(args{"color": "red"})
		s.request(t, "PUT", "/v2/services/"+p.name+"/a", "10.0.0.1:2")
		p.awaitPick(p.name, "10.0.0.1:2")
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		worker.want("job 1")
		p.do("release", holder.of()).ok()
	})
}
