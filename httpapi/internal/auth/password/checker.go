package password

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"runtime"
	"strings"
	"sync"

	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// Errors of a Checker.
var (
	ErrWrong     = errors.New("wrong user or password")
	ErrThrottled = errors.New("too many attempts to authenticate; try again in a few seconds")
	ErrUnusable  = errors.New("a password cannot be longer than 72 bytes or contain a zero byte")
)

const (
	maxPasswordBytes = 72      // bcrypt ignores the rest
	maxRemembered    = 1 << 14 // entries in each cache
)

// Attempt is one presentation of a password.
type Attempt struct {
	User, Password string
	Hash           string // as stored; "" if there is no such user
	RemoteAddr     string // of the connection, "ip:port"
	ForwardedFor   string // the client's address as a proxy tells it, or ""; it may be forged
}

// digest is a keyed hash of a user, a stored hash and a password. The key is secret, so the timing
// of a comparison reveals nothing.
type digest [sha256.Size]byte

// Checker verifies passwords. Its methods may be called concurrently.
type Checker struct {
	cost  int
	dummy string // a hash of that cost that no password matches
	key   [16]byte
	seed  maphash.Seed

	line    line                              // for bcrypt
	compare func(hash, password []byte) error // bcrypt's; tests make it take simulated time

	mu       sync.RWMutex
	clients  map[uint64]digest // by clientOf: the last attempt, if it was right
	right    map[digest]bool
	wrong    map[digest]bool // separate, so that guesses cannot evict from right
	pending  map[digest]bool // charged to the throttle and not decided yet
	throttle throttle
}

// NewChecker returns a Checker that makes hashes of a bcrypt cost; 0 means 10.
func NewChecker(cost int) *Checker {
	if cost == 0 {
		cost = bcrypt.DefaultCost
	}
	c := &Checker{
		cost:    cost,
		dummy:   fmt.Sprintf("$2a$%02d$%s", cost, strings.Repeat(".", 53)),
		seed:    maphash.MakeSeed(),
		line:    line{processors: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))},
		compare: bcrypt.CompareHashAndPassword,
		clients: map[uint64]digest{},
		right:   map[digest]bool{},
		wrong:   map[digest]bool{},
		pending: map[digest]bool{},
	}
	_, _ = rand.Read(c.key[:]) // it never fails
	return c
}

// usable reports whether bcrypt can distinguish a password from all others. bcrypt repeats a short
// password with zero bytes in between, so "a" and "a\x00a" have the same hash.
func usable(password string) bool {
	return len(password) <= maxPasswordBytes && strings.IndexByte(password, 0) < 0
}

// repeats reports whether bcrypt takes a password for its part before the first zero byte.
func repeats(password string) bool {
	key := func(p string) string { return strings.Repeat(p+"\x00", maxPasswordBytes)[:maxPasswordBytes] }
	first, _, found := strings.Cut(password, "\x00")
	return found && key(first) == key(password)
}

// Hash returns the hash to store for a password. The error is ErrUnusable or ctx's.
func (c *Checker) Hash(ctx context.Context, password string) (string, error) {
	if !usable(password) {
		return "", ErrUnusable
	}
	if err := acquire(ctx, c.line.processors); err != nil {
		return "", err
	}
	defer func() { <-c.line.processors }()
	hash, err := bcrypt.GenerateFromPassword([]byte(password), c.cost)
	return string(hash), err
}

// Rehash is Hash for a user whose stored hash is old. It returns old if that is a hash of the same password
// at the Checker's cost, so that what depends on the password can tell that it has not changed.
func (c *Checker) Rehash(ctx context.Context, password, old string) (string, error) {
	if cost, err := bcrypt.Cost([]byte(old)); err == nil && cost == c.cost && usable(password) {
		if err := acquire(ctx, c.line.processors); err != nil {
			return "", err
		}
		same := bcrypt.CompareHashAndPassword([]byte(old), []byte(password)) == nil
		<-c.line.processors
		if same {
			return old, nil
		}
	}
	return c.Hash(ctx, password)
}

// Check returns nil if the password is right, and otherwise ErrWrong,
// ErrThrottled or ctx's error. Unknown users take the same steps as known ones.
//
// An imported hash may be that of a password that Hash rejects. So, as in etcd, only the first 72 bytes count,
// and they may include zero bytes.
func (c *Checker) Check(ctx context.Context, a Attempt) error {
	a.Password = a.Password[:min(len(a.Password), maxPasswordBytes)]
	if repeats(a.Password) {
		return ErrWrong
	}
	if a.Hash == "" {
		a.Hash = c.dummy
	}
	d, client := c.digestOf(&a), c.clientOf(&a)
	c.mu.RLock()
	proven, wrong := c.clients[client] == d, c.wrong[d]
	c.mu.RUnlock()
	switch {
	case proven:
		return nil
	case wrong: // a repeat is not charged, so an outdated client does not throttle others
		return ErrWrong
	}
	return c.checkThrottled(ctx, &a, d, client)
}

// checkThrottled charges the attempt as a wrong guess and refunds it if it is
// right. Concurrent attempts with the same password are one guess.
func (c *Checker) checkThrottled(ctx context.Context, a *Attempt, d digest, client uint64) error {
	network := networkOf(a.RemoteAddr)
	bucket := maphash.Comparable(c.seed, [2]string{a.User, network})

	c.mu.Lock()
	delete(c.clients, client)
	delay := c.throttle.delay(bucket)
	if delay > maxDelay {
		c.mu.Unlock()
		return ErrThrottled
	}
	charged := !c.pending[d] && !c.wrong[d]
	if charged {
		c.pending[d] = true
		c.throttle.charge(bucket)
	}
	c.mu.Unlock()

	var err error
	if delay == 0 || ctxtime.Sleep(ctx, delay) {
		err = c.verify(ctx, a, d, network)
	} else {
		err = context.Cause(ctx)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if charged {
		delete(c.pending, d)
	}
	if err == nil {
		remember(c.clients, client, d)
		if charged {
			c.throttle.refund(bucket)
		}
	}
	return err
}

// verify checks the caches, and otherwise queues for bcrypt.
func (c *Checker) verify(ctx context.Context, a *Attempt, d digest, network string) error {
	if known, err := c.recall(d); known {
		return err
	}
	ctx, lane, leave := c.line.join(ctx, network)
	defer leave()
	for _, queue := range []chan struct{}{lane.turn, c.line.processors} {
		if err := acquire(ctx, queue); err != nil {
			return err
		}
		defer func() { <-queue }()
		if known, err := c.recall(d); known {
			return err
		}
	}
	err := c.compare([]byte(a.Hash), []byte(a.Password))
	c.line.record(lane, err == nil)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		remember(c.wrong, d, true)
		return ErrWrong
	}
	remember(c.right, d, true)
	return nil
}

func (c *Checker) recall(d digest) (known bool, err error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.wrong[d] {
		return true, ErrWrong
	}
	return c.right[d], nil
}

func (c *Checker) digestOf(a *Attempt) digest {
	var room [256]byte
	b := append(room[:0], c.key[:]...)
	for _, field := range [...]string{a.User, a.Hash, a.Password} {
		b = append(binary.AppendUvarint(b, uint64(len(field))), field...)
	}
	return sha256.Sum256(b)
}

// clientOf identifies a user on one connection or, since the clients of a proxy
// share its connections, at one address behind it. Forging that address gains one
// guess for each time that the real client has passed the throttle.
func (c *Checker) clientOf(a *Attempt) uint64 {
	from := a.RemoteAddr
	if a.ForwardedFor != "" {
		from = from[:strings.LastIndexByte(from, ':')+1]
	}
	return maphash.Comparable(c.seed, [3]string{a.User, from, a.ForwardedFor})
}

// remember adds an entry to a cache. A full one loses a random entry.
func remember[K comparable, V any](cache map[K]V, key K, value V) {
	if len(cache) >= maxRemembered {
		for victim := range cache {
			delete(cache, victim)
			break
		}
	}
	cache[key] = value
}
