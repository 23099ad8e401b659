//go:build e2e && linux

package clienttest

import (
	"fmt"
	"net"
	"net/http"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// machineThatIsOff returns an address that never responds to a connect, because its backlog is full.
func machineThatIsOff(t *testing.T) string {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { _ = syscall.Close(fd) })
	must(t, syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	must(t, syscall.Listen(fd, 0))
	name, err := syscall.Getsockname(fd)
	must(t, err)
	address := fmt.Sprint("127.0.0.1:", name.(*syscall.SockaddrInet4).Port)
	filler, err := net.Dial("tcp", address)
	must(t, err)
	t.Cleanup(func() { _ = filler.Close() })
	return address
}

// tryAll starts each call that waits in line, with a timeout of 0. The barrier needs count participants.
func (p *program) tryAll(name string, count int) (lock, campaign, barrier, claim call) {
	return p.do("lock", args{"name": name, "timeout": 0, "status": true}),
		p.do("campaign", args{"name": name, "value": "v", "timeout": 0, "status": true}),
		p.do("barrier", args{"name": name, "count": count, "timeout": 0, "status": true}),
		p.do("claim", args{"name": name, "timeout": 0, "status": true})
}

// A cron job skips its work if the lock is held, so only a member may say that it is.
func TestE2ETimeoutGivesEachEndpointItsTurn(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	halfDead := newProxy(t, s.last().Client) // like a load balancer whose probes reach another member than the request
	halfDead.withhold("POST", 0)
	firstEndpoints := map[string][]string{
		"off":       {machineThatIsOff(t), serveTCP(t, staySilent)},
		"half-dead": {halfDead.URL},
	}
	var checks []func()
	for _, l := range drivers.Languages() {
		for kind, first := range firstEndpoints {
			name := l.Name + "-" + kind
			s.request(t, "POST", "/v2/queues/"+name+"/jobs", "job")
			p := connect(t, l, append(first, s.last().Client)...)
			lock, campaign, barrier, claim := p.tryAll(name, 1)
			checks = append(checks, func() {
				var token uint64
				lock.result(&token)
				campaign.result(&token)
				barrier.want(nil)
				claim.want("job")
			})
		}
	}
	for _, check := range checks {
		check()
	}
}

func TestE2ETimeoutTellsAnAnswerFromAnOutage(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	s.request(t, "POST", "/v2/locks/held?ttl=600", "")
	s.request(t, "POST", "/v2/elections/held?ttl=600", "other")
	var unanswered []call
	for _, l := range drivers.Languages() {
		lock, campaign, barrier, claim := connect(t, l, freeport.Address(t), serveTCP(t, staySilent)).tryAll("held", 2)
		unanswered = append(unanswered, lock, campaign, barrier, claim)
	}
	for _, p := range s.connectAll() {
		lock, campaign, barrier, claim := p.tryAll("held", 2)
		for _, c := range []call{lock, campaign, barrier} {
			c.want(fmt.Sprint("WaitTimeout ", http.StatusConflict))
		}
		claim.want(fmt.Sprint("WaitTimeout ", http.StatusNoContent))
		p.do("work", args{"name": "held", "timeout": 0, "status": true}).want("WaitTimeout 204")
	}
	for _, c := range unanswered {
		c.want("WaitTimeout 0")
	}
	for i := 0; i < len(unanswered); i += 4 {
		wantText(t, fmt.Sprint(unanswered[i].p.reportsUntilExit()), "no endpoint has responded to /v2/locks/held")
	}
}
