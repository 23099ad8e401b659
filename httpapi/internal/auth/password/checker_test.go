package password

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/bcrypt"
)

// withChecker runs a test on a simulated clock, which stands still while bcrypt
// runs.
func withChecker(t *testing.T, test func(t *testing.T, c *Checker, try tryFunc)) {
	synctest.Test(t, func(t *testing.T) {
		c := NewChecker(bcrypt.MinCost)
		hash, err := c.Hash(t.Context(), "right")
		if err != nil {
			t.Fatal(err)
		}
		hashes := map[string]string{"alice": hash, "bob": hash}
		test(t, c, func(user, password, from string) (time.Duration, error) {
			start := time.Now()
			err := c.Check(t.Context(), Attempt{User: user, Password: password, Hash: hashes[user], RemoteAddr: from})
			return time.Since(start), err
		})
	})
}

// tryFunc makes an attempt and returns how long it was delayed.
type tryFunc func(user, password, from string) (time.Duration, error)

func TestGuessesAreSlowed(t *testing.T) {
	for _, user := range []string{"alice", "unknown"} {
		withChecker(t, func(t *testing.T, _ *Checker, try tryFunc) {
			for i := range 2 * freeGuesses {
				want := guessInterval * time.Duration(i/freeGuesses)
				if delay, err := try(user, fmt.Sprint(i), fmt.Sprintf("[2001:db8::%d]:1", i)); delay != want || !errors.Is(err, ErrWrong) {
					t.Errorf("%s, guess %d: %v after %v, want a delay of %v", user, i, err, delay, want)
				}
			}
		})
	}
}

func TestFloodLocksNobodyOut(t *testing.T) {
	withChecker(t, func(t *testing.T, _ *Checker, try tryFunc) {
		_, _ = try("alice", "right", "10.0.0.1:1")
		var flood sync.WaitGroup
		for i := range 100 {
			flood.Go(func() { _, _ = try("alice", fmt.Sprint(i), "10.0.0.1:2") })
		}
		synctest.Wait()
		if _, err := try("alice", "right", "10.0.0.1:2"); !errors.Is(err, ErrThrottled) {
			t.Errorf("the cache tells the attacker that a guess is right: %v", err)
		}
		served := func(user, from string) bool {
			delay, err := try(user, "right", from)
			return delay == 0 && err == nil
		}
		// Two addresses, because one in 65,536 shares the attacker's bucket.
		if !served("alice", "10.0.0.1:1") || !served("alice", "10.0.0.2:1") && !served("alice", "10.0.0.3:1") {
			t.Error("the user is slowed on its old connection or at another address")
		}
		flood.Wait()
		if _, err := try("alice", "right", "10.0.0.1:3"); err != nil {
			t.Errorf("after the flood: %v", err)
		}
	})
}

func TestRepeatsAreNoGuesses(t *testing.T) {
	withChecker(t, func(t *testing.T, _ *Checker, try tryFunc) {
		var clients sync.WaitGroup
		for i := range 200 {
			clients.Go(func() {
				password := []string{"right", "outdated"}[i%2]
				if delay, err := try("bob", password, fmt.Sprint("10.0.0.1:", i)); delay != 0 || (err == nil) != (password == "right") {
					t.Errorf("%s: %v after %v", password, err, delay)
				}
			})
		}
		clients.Wait()
	})
}

func TestOnlyNewPasswordsNeedBcrypt(t *testing.T) {
	withChecker(t, func(t *testing.T, c *Checker, try tryFunc) {
		_, _ = try("alice", "right", "10.0.0.1:1")
		for range cap(c.line.processors) {
			c.line.processors <- struct{}{}
		}
		if _, err := try("alice", "right", "10.0.0.2:1"); err != nil {
			t.Errorf("a verified password: %v", err)
		}
		for _, user := range []string{"bob", "unknown"} {
			if delay, err := try(user, "right", "10.0.0.1:1"); delay != patience || !errors.Is(err, ErrThrottled) {
				t.Errorf("%s did not wait for bcrypt: %v after %v", user, err, delay)
			}
		}
		// A malformed hash would be rejected at once, and so reveal an unknown user.
		if err := bcrypt.CompareHashAndPassword([]byte(c.dummy), nil); !errors.Is(err, bcrypt.ErrMismatchedHashAndPassword) {
			t.Error(err)
		}
	})
}
