package password

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/bcrypt"
)

// verdictTime does not divide patience, so no attempt gives up just as it gets its turn.
const verdictTime = time.Second + time.Millisecond

// slowChecker runs one bcrypt at a time, which takes verdictTime.
type slowChecker struct {
	*Checker
	t    *testing.T
	hash string
}

func newSlowChecker(t *testing.T) slowChecker {
	c := NewChecker(bcrypt.MinCost)
	hash, err := c.Hash(t.Context(), "right")
	if err != nil {
		t.Fatal(err)
	}
	c.line.processors = make(chan struct{}, 1)
	c.compare = func(hash, password []byte) error {
		time.Sleep(verdictTime)
		return bcrypt.CompareHashAndPassword(hash, password)
	}
	return slowChecker{c, t, hash}
}

// crowd starts the logins of n different users. wait returns how many were refused without a verdict.
func (c slowChecker) crowd(ctx context.Context, n int, password string, address func(i int) string) (wait func() int) {
	var logins sync.WaitGroup
	var refused atomic.Int64
	for i := range n {
		logins.Go(func() {
			err := c.Check(ctx, Attempt{User: fmt.Sprint(address(i), i), Password: password, Hash: c.hash, RemoteAddr: address(i)})
			if err != nil && !errors.Is(err, ErrWrong) {
				refused.Add(1)
			}
		})
	}
	synctest.Wait()
	return func() int {
		logins.Wait()
		return int(refused.Load())
	}
}

func oneAddress(int) string     { return "10.0.0.1:1" }
func otherAddress(int) string   { return "10.0.0.2:1" }
func ownAddresses(i int) string { return fmt.Sprintf("10.0.1.%d:1", i) }

func TestWhoGivesUp(t *testing.T) {
	const n, inTime = 60, int(patience / time.Second)
	for name, test := range map[string]struct {
		password    string
		address     func(int) string
		besideFleet bool
		refused     int
	}{
		"a fleet at one address":      {password: "right", address: oneAddress},
		"a fleet at many":             {password: "right", address: ownAddresses},
		"a flood from one address":    {password: "wrong", address: oneAddress, refused: n - inTime},
		"a flood from many":           {password: "wrong", address: ownAddresses, refused: n - inTime},
		"a flood while others log in": {password: "wrong", address: oneAddress, besideFleet: true, refused: n - inTime/2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSlowChecker(t)
				crowd := c.crowd(t.Context(), n, test.password, test.address)
				if test.besideFleet {
					if refused := c.crowd(t.Context(), n, "right", otherAddress)(); refused > 0 {
						t.Errorf("%d of the fleet were refused", refused)
					}
				}
				if refused := crowd(); refused != test.refused {
					t.Errorf("%d were refused, want %d", refused, test.refused)
				}
			})
		})
	}
}

func TestAttemptsEndWithTheirClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSlowChecker(t)
		ctx, leave := context.WithCancel(t.Context())
		crowd := c.crowd(ctx, 20, "right", oneAddress)
		leave()
		if refused := crowd(); refused != 19 || len(c.right) != 1 {
			t.Errorf("%d were dropped, and %d were checked", refused, len(c.right))
		}
	})
}
