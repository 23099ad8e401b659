package trees

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/statedir"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// The files of a journal, in the order in which they are written.
const (
	journalFile = "journal.json" // modified after each batch
	indexesFile = "indexes.json" // Node.Index by position, which a dump lacks, and which leases and subscribers need
	dumpFile    = "dump.json"    // the wanted tree
)

// journal is a private directory that lets a later run finish a rollback, even after kill -9. It exists from
// before the first write until all changes are made.
//
// It has the moment, because an age means a later one at each run. If the rollback takes several batches, it also
// has the wanted tree, because those writes may push that tree out of the history. A single batch leaves nothing
// half done, so its values, which may be secrets, stay off the disk.
type journal struct {
	Endpoints string     `json:"endpoints"` // clusters with default settings share an id
	Root      string     `json:"root"`      // printable; in v3, /app and /app/ differ but share a prefix
	When      string     `json:"when"`      // as typed
	Time      *time.Time `json:"time,omitempty"`
	Index     uint64     `json:"index"`
	Command   string     `json:"command"` // finishes the rollback

	// Unknown is Tree.Unknown of the saved tree. A release that would remove those keys rejects the field.
	Unknown  [][]byte `json:"unknown,omitempty"`
	Expiring [][]byte `json:"expiring,omitempty"`
	Lost     [][]byte `json:"lost,omitempty"`

	dir       string // "" until it is saved
	lastWrite time.Time
}

// findJournals returns the journals whose names begin with prefix.
func findJournals(prefix string, warnf func(string, ...any)) (found []*journal) {
	for _, place := range statedir.Places() {
		if statedir.Check(place) != nil {
			continue
		}
		entries, _ := os.ReadDir(place) // the user's own directory
		for _, entry := range entries {
			if !strings.HasPrefix(entry.Name(), prefix) {
				continue
			}
			j := &journal{dir: filepath.Join(place, entry.Name())}
			info, err := os.Stat(j.path(journalFile))
			if err != nil { // it ended before its first write
				continue
			}
			if err := j.readJSON(journalFile, j); err != nil {
				warnf("Warning: the unfinished rollback in %s is ignored: %v.", j.dir, err)
				continue
			}
			j.lastWrite = info.ModTime()
			found = append(found, j)
		}
	}
	return found
}

func (j *journal) hasTargetOf(other *journal) bool {
	return j.Endpoints == other.Endpoints && j.Root == other.Root
}

func (j *journal) path(file string) string { return filepath.Join(j.dir, file) }

func (j *journal) readJSON(file string, v any) error {
	data, err := os.ReadFile(j.path(file))
	if err != nil {
		return err
	}
	return strictjson.Decode(data, v)
}

func (j *journal) writeJSON(file string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return durable.WriteFile(j.path(file), data)
}

// save writes the journal anew, with the tree unless that is nil, in the first place that takes all of it.
func (j *journal) save(prefix string, tree *treefile.Tree) error {
	var failures []string
	for _, place := range statedir.Places() {
		saved := *j
		saved.dir = ""
		if err := saved.create(place, prefix, tree); err != nil {
			failures = append(failures, err.Error())
			_ = saved.remove()
			continue
		}
		_ = j.remove() // it has no values
		*j = saved
		return nil
	}
	return errors.New(strings.Join(failures, "; "))
}

func (j *journal) create(place, prefix string, tree *treefile.Tree) (err error) {
	if err := os.MkdirAll(place, 0o700); err != nil {
		return err
	}
	if err := statedir.Check(place); err != nil {
		return err
	}
	if j.dir, err = os.MkdirTemp(place, prefix); err != nil {
		return err
	}
	if j.Unknown, j.Expiring, j.Lost = nil, nil, nil; tree != nil {
		j.Unknown, j.Expiring, j.Lost = keysAs[[]byte](tree.Unknown), keysAs[[]byte](tree.Expiring), keysAs[[]byte](tree.Lost)
	}
	if err := j.writeJSON(journalFile, j); err != nil || tree == nil {
		return err
	}
	if err := j.writeTree(tree); err != nil {
		return err
	}
	return durable.Sync(place)
}

func (j *journal) writeTree(tree *treefile.Tree) error {
	f, err := durable.Create(j.path(dumpFile))
	if err != nil {
		return err
	}
	defer f.Discard()
	w, indexes := treefile.NewDumpWriter(f, tree.Layout, tree.Root, false), make([]uint64, 0, tree.Len())
	for n := range tree.All() {
		if err := w.Add(n); err != nil {
			return err
		}
		indexes = append(indexes, n.Index)
	}
	if err := errors.Join(w.Finish(tree.Index), j.writeJSON(indexesFile, indexes)); err != nil {
		return err
	}
	return f.Commit(j.path(dumpFile))
}

func (j *journal) hasTree() bool {
	_, err := os.Stat(j.path(dumpFile))
	return j.dir != "" && err == nil
}

// readTree returns the saved tree. Its Index is 0, because the cluster cannot be read there any more.
func (j *journal) readTree(layout treefile.Layout, root string) (*treefile.Tree, error) {
	var indexes []uint64
	if err := j.readJSON(indexesFile, &indexes); err != nil {
		return nil, err
	}
	f, err := os.Open(j.path(dumpFile))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	file, err := treefile.Parse(f, treefile.Options{Name: dumpFile, Layout: layout})
	if err != nil {
		return nil, err
	}
	if file.Tree.Root != root || file.Tree.Len() != len(indexes) {
		return nil, errors.New("the dump has other keys than were saved")
	}
	var nodes treefile.Builder
	for i, index := range indexes {
		n := file.Tree.At(i)
		n.Index = index
		nodes.Add(n)
	}
	tree := nodes.Tree(layout, root)
	tree.Unknown, tree.Expiring, tree.Lost = keysAs[string](j.Unknown), keysAs[string](j.Expiring), keysAs[string](j.Lost)
	return tree, nil
}

// keysAs converts between keys and their form in JSON, which keeps any bytes.
func keysAs[To, From string | []byte](keys []From) (converted []To) {
	for _, key := range keys {
		converted = append(converted, To(key))
	}
	return converted
}

// touch notes that the rollback has been writing until now.
func (j *journal) touch() {
	if j.dir != "" {
		_ = os.Chtimes(j.path(journalFile), time.Time{}, time.Now()) // no reason to stop half way
	}
}

func (j *journal) remove() error { return os.RemoveAll(j.dir) }
