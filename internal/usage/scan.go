package usage

import (
	"slices"
	"strings"
)

const (
	extraChildren = 3 // the children with the most changes, which are listed whatever their size
	changedKeys   = 5 // the length of Report.MostChanged
)

// Scan sums the keys of one API below a prefix. A store calls Change for its whole history, and then Key and
// Directory: in that order a small key with many changes is still in the table when its size comes.
// The methods do not keep their arguments. A Scan is not safe for concurrent use.
type Scan struct {
	V3        bool
	Prefix    string // in v2, a clean path
	Separator string
	Depth     int                   // how many levels below Prefix the children are
	MayRead   func(key string) bool // nil allows all keys

	total             Counts
	children, changed table
	historyBytes      int64
}

// CoversAll reports whether the scan includes every key of its API.
func (s *Scan) CoversAll() bool {
	return s.MayRead == nil && (s.Prefix == "" || !s.V3 && s.Prefix == "/")
}

// History counts the size of a store's whole history. That size is not known by key, so it needs CoversAll.
func (s *Scan) History(bytes int64) { s.historyBytes += bytes }

// Change counts an event of a key that has the prefix.
func (s *Scan) Change(key string) {
	if s.allows(key) {
		s.add(key, Counts{Changes: 1})
		s.changed.add(key, Counts{Changes: 1})
	}
}

// Key counts a key that has the prefix.
func (s *Scan) Key(key string, valueBytes int) {
	if s.allows(key) {
		s.add(key, Counts{Keys: 1, Bytes: int64(len(key) + valueBytes)})
	}
}

// Directory counts the name of a directory of v2.
func (s *Scan) Directory(key string) {
	if s.allows(key) {
		s.add(key+"/", Counts{Bytes: int64(len(key))})
	}
}

func (s *Scan) allows(key string) bool { return s.MayRead == nil || s.MayRead(key) }

func (s *Scan) add(key string, c Counts) {
	s.total.add(c)
	s.children.add(key[:len(s.Prefix)+len(Cut(key[len(s.Prefix):], s.Separator, s.Depth))], c)
}

// Report lists the limit largest children by a measure, and after them those with the most changes. It ends the Scan.
func (s *Scan) Report(by Measure, limit int) Report {
	r := Report{Total: s.total, Rest: s.total, Children: []Child{}, MostChanged: []ChangedKey{}, Approximate: s.children.shrunk}
	r.HistoryBytes = s.historyBytes
	if !s.V3 {
		s.children.joinDirectories()
	}
	listed := s.children.largest(by, limit)
	for _, e := range s.children.largest(byChanges, extraChildren) {
		if e.Changes > max(e.Keys, 1) && !slices.Contains(listed, e) { // a key that was only created is not busy
			listed = append(listed, e)
		}
	}
	for _, e := range listed {
		r.Children = append(r.Children, Child{nameOf(e.name), e.name != s.Prefix && strings.HasSuffix(e.name, s.Separator), e.Counts})
		r.Rest.add(Counts{-e.Keys, -e.Bytes, -e.Changes})
	}
	for _, e := range s.changed.largest(byChanges, changedKeys) {
		if e.Changes > 1 {
			r.MostChanged = append(r.MostChanged, ChangedKey{nameOf(e.name), e.Changes})
		}
	}
	return r
}
