package store_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/internal/sparse"
)

// tester is what testing.T, testing.B and rapid.T have in common.
type tester interface {
	Helper()
	Fatalf(format string, args ...any)
}

// never is a flush interval under which only Flush and Close write.
const never = time.Hour

// replica is a store with the log that feeds it, as raft would.
type replica struct {
	t    tester
	root string // for directories of its own
	opt  store.Options
	*store.Store
	log  []store.Command // entry i has raft index i+1
	dirs []string        // all that it has used

	pause func() bool // whether to flush after a command that is replayed; nil for never
}

func newReplica(t tester, root string, o store.Options) *replica {
	r := &replica{t: t, root: root, opt: o}
	r.opt.Dir = r.newDir()
	r.open()
	return r
}

func (r *replica) newDir() string {
	dir, err := os.MkdirTemp(r.root, "store-")
	r.must(err)
	r.dirs = append(r.dirs, dir)
	return dir
}

// remove closes the store and deletes its directories.
func (r *replica) remove() {
	r.close()
	for _, dir := range r.dirs {
		r.must(os.RemoveAll(dir))
	}
}

func (r *replica) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%v", err)
	}
}

// open opens the store and replays the log entries that it lacks.
func (r *replica) open() {
	s, err := store.Open(r.opt.SmallIfShort())
	r.must(err)
	r.Store = s
	for i := s.Applied(); i < uint64(len(r.log)); i++ {
		if res := s.Apply(i+1, &r.log[i]); res.Failure != nil {
			r.t.Fatalf("replay %d: %v", i+1, res.Failure)
		}
		if r.pause != nil && r.pause() {
			r.must(s.Flush())
		}
	}
}

func (r *replica) close() { r.must(r.Store.Close()) }

func (r *replica) reopen() {
	r.close()
	r.open()
}

// crash continues from the files that killing the process now would leave.
func (r *replica) crash() {
	left := r.newDir()
	r.must(copyTree(left, r.opt.Dir))
	r.close()
	r.opt.Dir = left
	r.open()
}

// tear continues from the files that a power cut during a flush would leave.
func (r *replica) tear(keep func() bool) {
	r.must(r.Tear(keep))
	if err := r.Store.Close(); err == nil {
		r.t.Fatalf("a torn store closed as if nothing had happened")
	}
	r.open()
}

// copyTree makes a consistent copy of an open store's files. It starts again if Badger changes them
// meanwhile.
func copyTree(to, from string) error {
	for {
		before := listing(from)
		err := sparse.CopyDir(to, from)
		if listing(from) == before {
			return err
		}
		if err := os.RemoveAll(to); err != nil {
			return err
		}
	}
}

// listing returns a summary that changes when the directory does: the file names, the lengths of
// append-only files, and the high-water mark.
func listing(dir string) string {
	var b strings.Builder
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil // gone meanwhile, which the next listing shows
		}
		if info, err := d.Info(); err == nil {
			fmt.Fprintln(&b, path, info.Size())
		}
		if d.Name() == "WITNESS" {
			said, err := os.ReadFile(path)
			fmt.Fprintf(&b, "%x %v\n", said, err)
		}
		return nil
	})
	return b.String()
}

// move takes a snapshot and restores it into another, new store.
func (r *replica) move() {
	var b bytes.Buffer
	snap, err := r.Snapshot()
	r.must(err)
	r.must(snap.WriteTo(&b, nil))
	snap.Close()
	r.close()
	r.opt.Dir = r.newDir()
	s, err := store.Open(r.opt)
	r.must(err)
	r.Store = s
	r.must(s.Restore(&b, nil))
}

// apply appends the command to the log and applies it. As in production, the command is encoded and
// decoded first.
func (r *replica) apply(c store.Command) store.Result {
	r.t.Helper()
	decoded, err := store.Decode(c.Encode())
	r.must(err)
	if diff := cmp.Diff(c, decoded, cmp.AllowUnexported(store.Key{})); diff != "" {
		r.t.Fatalf("encoding changes the command: %s", diff)
	}
	r.log = append(r.log, decoded)
	res := r.Apply(uint64(len(r.log)), &decoded)
	if res.Failure != nil {
		r.t.Fatalf("apply: %v", res.Failure)
	}
	if index, raft := r.Position(); index != res.Index || raft != uint64(len(r.log)) {
		r.t.Fatalf("position is %d, %d after a result of %d at %d", index, raft, res.Index, len(r.log))
	}
	return res
}

// dump returns everything a reader can see, as text.
func (r *replica) dump() string {
	r.t.Helper()
	var b strings.Builder
	e, _, rejected := r.Get(store.Key{}, true)
	if rejected != nil {
		r.t.Fatalf("dump: %v", rejected)
	}
	writeTree(&b, e.Node)
	events, err := r.Events(r.oldest(), r.Frontier(), 1<<30)
	r.must(err)
	for _, e := range events {
		writeEvent(&b, e)
	}
	return b.String()
}

// oldest returns the first index that Events has.
func (r *replica) oldest() uint64 {
	_, err := r.Events(0, 0, 1)
	var index uint64
	if err != nil {
		_, rest, _ := strings.Cut(err.Error(), "[")
		for _, c := range rest {
			if c == '/' {
				break
			}
			index = index*10 + uint64(c-'0')
		}
	}
	return index
}

func writeTree(b *strings.Builder, n *store.Node) {
	for _, child := range n.Nodes {
		writeNode(b, child)
		b.WriteByte('\n')
		writeTree(b, child)
	}
}

// sameEvents compares events in everything that clients can see.
func sameEvents(a, b any) string {
	return cmp.Diff(a, b, cmp.AllowUnexported(store.Key{}), cmpopts.IgnoreUnexported(store.Event{}))
}
