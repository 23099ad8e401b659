package coordapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestCrowdsOfUses(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	onUses(t, testBarrierCrowdTimesOut, testBarrierCrowdPasses, testReadyJobs)
}

// gather lets n waiters arrive at a barrier one after another, at all members.
func (u *usesCluster) gather(n int, request string) (waiters []*pendingUse) {
	for i := range n {
		waiters = append(waiters, u.member(i).send(fmt.Sprintf("%s&name=w%03d", request, i)))
		time.Sleep(20 * time.Millisecond)
	}
	return waiters
}

// If each departure woke all the others, the calls for one waiter would grow with the crowd.
func testBarrierCrowdTimesOut(u *usesCluster) {
	const n = 150
	waiters := u.gather(n, "POST /v2/barriers/late?count=1000&timeout=4s")
	calls := u.callsOf(func() {
		waiters[0].expect(409, `"left":[]`, `"present":["w000",`, `"w149"]`)
		waiters[n-1].expect(409, `"left":["w000","w001",`, `"w148"]`, `"present":["w149"]`)
	})
	// The last largeRound waiters do wake each other.
	if calls > 40*n {
		u.Errorf("the departures of %d waiters took %d calls", n, calls)
	}
}

func testBarrierCrowdPasses(u *usesCluster) {
	const n, request = 120, "POST /v2/barriers/crowd?count=120"
	waiters := u.gather(n-1, request)
	waiters[34].HangUp() // it may be the one that watches for its member
	settle()
	u.m0.expect(request+"&name=quitter&timeout=0", 409)
	waiters[34] = u.m1.begin(request + "&name=w034")
	u.m2.expect(request+"&name=last", 200)
	settle() // far less than until their next look
	for i, w := range waiters {
		if !w.answered() {
			u.Fatalf("waiter %d was not woken", i)
		}
		w.expect(200)
	}
}

func testReadyJobs(u *usesCluster) {
	const queue = "/v2/queues/ready"
	expectReady := func(want string) {
		u.Helper()
		expectSame(u.T, "the ready jobs", u.m1.expect("GET "+queue+"/jobs?ready=true&limit=2", 200).Jobs.String(), want)
	}
	expectReady("")
	for value := range strings.FieldsSeq("a b c d") {
		u.m0.expect("POST "+queue+"/jobs "+value, 201)
	}
	u.expectNoChange(func() { expectReady("a b") })
	a, b := u.m0.expect("POST "+queue+"/claims", 201), u.m2.expect("POST "+queue+"/claims", 201)
	expectReady("c d")
	u.m0.expect("DELETE /v2/keys/queues/ready/jobs/"+a.Job, 200) // then the end of its claim frees no job
	u.m0.expect("DELETE /v2/keys/queues/ready/claims/"+a.Job, 200)
	u.m0.expect("DELETE /v2/keys/queues/ready/claims/"+b.Job, 200)
	expectReady("b c")
	u.m0.expect("GET "+queue+"/jobs?ready=true&after=1", 400, "after")
}
