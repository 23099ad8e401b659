//go:build e2e && linux

package clienttest

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// After a power cut, a service may boot before the members.
func TestE2EBootBeforeTheMembers(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	must(t, s.last().Kill())
	programs := s.connectAll()
	for _, p := range programs {
		p.do("register", args{"name": p.name, "address": "a:1", "ttl": 600}).ok()
		wantText(t, p.reported("Unavailable"), "will keep trying")
		closed := p.do("register", args{"name": p.name, "address": "closed:1", "ttl": 600}).ok()
		p.do("deregister", closed.of()).ok()
		for _, name := range []string{p.name, "empty"} {
			p.do("service", args{"name": name}).ok()
			p.do("pick", args{"name": name, "count": 1}).fails("Unavailable")
		}
	}

	must(t, s.last().Start())
	s.awaitReady(s.last())
	for _, p := range programs {
		p.awaitPick(p.name, "a:1")
		poll.Until(t, p.name+" finds the other service empty", func() bool {
			line, _ := p.do("pick", args{"name": "empty", "count": 1}).Next(poll.Limit)
			return line.Error == "NotFound"
		})
	}
}

// A member without a quorum, or a proxy without a member, leaves the outcome of a registration unknown.
func TestE2EOutageAtRegistrationIsReportedOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		var attempts atomic.Int64
		front.gate.Store(new(func(*http.Request) {
			if attempts.Add(1) <= 3 {
				panic(http.ErrAbortHandler)
			}
		}))
		p := connect(t, l, front.URL)
		p.do("register", args{"name": p.name, "address": "a:1", "ttl": 600}).ok()
		s.await(t, "/v2/services/"+p.name, "a:1")
		reports := p.reportsUntilExit()
		if len(reports) != 1 || !strings.Contains(reports[0], "will keep trying") {
			t.Errorf("got the reports %q, want one of the outage", reports)
		}
	})
}

// The members that return may refuse the user. A lookup then names that cause, and no longer the outage.
func TestE2ERefusalAfterOutageAtStart(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	s.enableAuth(t)
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := startProgram(t, l)
		p.do("open", args{"endpoints": []string{front.URL}, "username": "root", "password": "wrong"}).ok()
		instance := args{"name": "web", "address": "a:1"}
		p.do("register", instance).fails("Auth")
		p.do("service", args{"name": "web"}).fails("Auth")

		outage := new(func(*http.Request) { panic(http.ErrAbortHandler) })
		front.gate.Store(outage)
		p.do("register", instance).ok()
		front.gate.Store(nil)
		p.reported("Auth")

		front.gate.Store(outage)
		p.do("service", args{"name": "web"}).ok()
		front.gate.Store(nil)
		poll.Until(t, "the lookup fails with Auth", func() bool {
			line, _ := p.do("pick", args{"name": "web", "count": 1}).Next(poll.Limit)
			return line.Error == "Auth"
		})
	})
}

// enableAuth turns authentication on, and returns a shell whose witanctl is root.
func (s *site) enableAuth(t *testing.T) (asRoot func(script string)) {
	shell := secureSite{t: t, dir: t.TempDir()}.shell
	endpoints := "export WITANCTL_ENDPOINTS=" + s.last().Client + "\n"
	shell(endpoints + "witanctl user add root:secret; witanctl auth enable")
	return func(script string) { shell(endpoints + "export WITANCTL_USERNAME=root:secret\n" + script) }
}
