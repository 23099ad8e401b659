package coord

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

var errCleared = errors.New("the history is cleared")

// tree is the reading half of Keys, in memory. A test changes it with put and remove.
type tree struct {
	Keys
	files   map[string]Node
	history []Change // the change at position i has the index i+1
	cleared uint64   // changes up to this index are forgotten
	between func()   // runs before each read, if set
	follows int      // successful calls of Changes
}

func newTree() *tree { return &tree{files: map[string]Node{}, history: []Change{{}}} }

func (t *tree) index() uint64 { return uint64(len(t.history)) }

// put sets a key. An update keeps the index of its creation.
func (t *tree) put(key string, expires, update bool) {
	old, exists := t.files[key]
	n := Node{Key: key, Created: t.index() + 1, Modified: t.index() + 1, Expires: expires}
	if exists && update {
		n.Created = old.Created
	}
	t.files[key], t.history = n, append(t.history, Change{Node: n, IsNew: !exists})
}

// remove deletes a key or a whole directory.
func (t *tree) remove(key string) {
	old, isFile := t.files[key]
	before := len(t.files)
	maps.DeleteFunc(t.files, func(other string, _ Node) bool { return other == key || strings.HasPrefix(other, key+"/") })
	if len(t.files) < before {
		t.history = append(t.history, Change{Node: Node{Key: key, Created: old.Created, Modified: t.index() + 1, Dir: !isFile}, Removed: true})
	}
}

func (t *tree) names(dir string) (names []string) {
	for key := range t.files {
		if isIn(dir, key) {
			names = append(names, nameOf(key))
		}
	}
	slices.Sort(names)
	return names
}

func (t *tree) Get(_ context.Context, dir string, r Read) (Page, error) {
	if t.between != nil {
		t.between()
	}
	page := Page{Index: t.index()}
	for _, name := range t.names(dir) {
		if n := len(page.Children); n > 0 && n == r.Limit {
			page.After = page.Children[n-1].Name()
		} else if name > r.After {
			page.Children = append(page.Children, t.files[child(dir, name)])
		}
	}
	return page, nil
}

func (t *tree) Changes(_ context.Context, _ string, after uint64, _ int, _ time.Duration) ([]Change, uint64, error) {
	if after < t.cleared {
		return nil, 0, errCleared
	}
	t.follows++
	return t.history[after:], t.index(), nil
}

func (*tree) Explain(error) Cause { return Cause{Reason: Cleared} }

// eachSeed runs random steps on a new tree, and fails if they have hardly used the history.
func eachSeed(t *testing.T, run func(keys *tree, random *rand.Rand) error) {
	t.Helper()
	for seed := range uint64(10) {
		keys := newTree()
		if err := run(keys, rand.New(rand.NewPCG(seed, 0))); err != nil {
			t.Fatalf("seed %d, index %d: %v", seed, keys.index(), err)
		}
		if keys.follows < 100 {
			t.Errorf("seed %d has followed the changes only %d times", seed, keys.follows)
		}
	}
}

func TestLineCacheEqualsListing(t *testing.T) {
	eachSeed(t, func(keys *tree, random *rand.Rand) error {
		line, cache := Line{Terms: Terms{Store: Store{Keys: keys, Local: &Local{}}, Dir: "/l"}}, newSlot[lineCache]()
		for step := range 600 {
			switch key, n := fmt.Sprint("/l/", random.IntN(3*longLine)), random.IntN(100); {
			case step == 400:
				keys.remove("/l")
			case n < 2:
				keys.cleared = keys.index()
			case n < 6:
				keys.put("/l/deep"+key, true, false)
			case n < 25:
				keys.remove(key)
			default:
				keys.put(key, n%10 > 0, n%2 == 0)
			}
			if random.IntN(2) == 0 {
				continue
			}
			var got []Node
			err := line.look(t.Context(), cache, keys.index(), func(l Listing) { got = l.Nodes })
			if want, _ := line.Contenders(t.Context(), "/l", false); err != nil || !slices.Equal(got, want.Nodes) {
				return errors.Join(err, fmt.Errorf("the cache has %v, and the directory %v", got, want.Nodes))
			}
		}
		return nil
	})
}

func TestRosterEqualsListing(t *testing.T) {
	eachSeed(t, func(keys *tree, random *rand.Rand) error {
		terms := Terms{Store: Store{Keys: keys, Local: &Local{}}, Dir: "/b"}
		var followed roster
		for range 600 {
			key := fmt.Sprint("/b/", random.IntN(3*longLine))
			if random.IntN(10) == 0 {
				key = child("/b", []string{PassedName, OpenName}[random.IntN(2)])
			}
			switch n := random.IntN(100); {
			case n < 2:
				keys.cleared = keys.index()
			case n < 25:
				keys.remove(key)
			default:
				keys.put(key, n%10 > 0, n%2 == 0)
			}
			var listed roster
			err := errors.Join(followed.update(t.Context(), terms, keys.index(), false), listed.update(t.Context(), terms, 0, true))
			if err != nil || followed.gate != listed.gate || !slices.Equal(followed.waiters.Nodes, listed.waiters.Nodes) {
				return errors.Join(err, fmt.Errorf("the roster has %v, and the directory %v", followed, listed))
			}
		}
		return nil
	})
}

// Whatever happens between looks, and between the reads of one, the next look picks what a full read would.
func TestQueueCursorFindsOldestFreeJob(t *testing.T) {
	eachSeed(t, func(keys *tree, random *rand.Rand) error {
		w := worker{Queue: Queue{Store: Store{Keys: keys, Local: &Local{}}, Dir: "/q"}, shared: newSlot[queueCursor](), count: 1}
		var attempts []string
		wrote := false // whether the oldest attempt has written its claim
		change := func() {
			id := fmt.Sprint(random.IntN(3 * jobsAhead))
			switch n := random.IntN(200); {
			case n < 1:
				keys.remove(w.dir(claimsDir))
			case n < 4:
				keys.cleared = keys.index()
			case n < 40:
				keys.put(w.JobKey(id), false, false)
			case n < 50:
				keys.remove(w.JobKey(id))
			case n < 80:
				keys.put(w.key(claimsDir, id), true, false)
			case n < 120:
				keys.remove(w.key(claimsDir, id))
			case len(attempts) == 0:
			case n < 130 && wrote: // its claim ends before the attempt does
				keys.remove(w.key(claimsDir, attempts[0]))
			case n < 160:
				keys.put(w.key(claimsDir, attempts[0]), true, false)
				wrote = true
			default:
				w.settle(attempts[:1], map[string]bool{attempts[0]: wrote && n%4 > 0})
				attempts, wrote = attempts[1:], false
			}
		}
		for range 500 {
			for range random.IntN(4) {
				change()
			}
			taken := slices.Concat(keys.names(w.dir(claimsDir)), attempts)
			free := append(slices.DeleteFunc(keys.names(w.dir(jobsDir)), func(id string) bool { return slices.Contains(taken, id) }), "")
			if keys.between = nil; random.IntN(3) == 0 {
				keys.between = change
			}
			s, err := w.look(t.Context())
			for tries := 0; keys.between == nil && s.ids != nil && !slices.Contains(free, s.ids[0]) && tries < 3*jobsAhead; tries++ {
				w.settle(s.ids, map[string]bool{s.ids[0]: true}) // the attempt finds it claimed or gone
				s, err = w.look(t.Context())
			}
			if err != nil || keys.between == nil && strings.Join(s.ids, " ") != free[0] {
				return errors.Join(err, fmt.Errorf("picked %q of the free jobs %q", s.ids, free))
			}
			attempts = append(attempts, s.ids...)
		}
		return nil
	})
}

// A tally that stops at a limit and goes on later agrees with a full count.
func TestTallyCountsJobs(t *testing.T) {
	eachSeed(t, func(keys *tree, random *rand.Rand) error {
		q := Queue{Store: Store{Keys: shortPages{keys}, Local: &Local{}}, Dir: "/q"}
		change := func() {
			dir := []string{jobsDir, delayedDir, claimsDir}[random.IntN(3)]
			key := q.key(dir, fmt.Sprint(random.IntN(20)))
			switch n := random.IntN(100); {
			case n < 1:
				keys.remove(q.dir(dir))
			case n < 3:
				keys.cleared = keys.index()
			case n < 6 || keys.files[key].Key == "":
				keys.put(key, false, false)
			default:
				keys.remove(key)
			}
		}
		var counted tally
		for range 200 {
			change()
			if keys.between = nil; random.IntN(2) == 0 {
				keys.between = change
			}
			limit := 1 + random.IntN(30)
			err := counted.update(t.Context(), q, limit)
			want := len(keys.names(q.dir(jobsDir))) + len(keys.names(q.dir(delayedDir)))
			if err != nil || keys.between == nil && min(counted.jobs, limit) != min(want, limit) {
				return errors.Join(err, fmt.Errorf("counted %d of %d jobs, up to %d", counted.jobs, want, limit))
			}
		}
		return nil
	})
}

// shortPages ends each page after three keys.
type shortPages struct{ *tree }

func (p shortPages) Get(ctx context.Context, dir string, r Read) (Page, error) {
	r.Limit = 3
	return p.tree.Get(ctx, dir, r)
}
