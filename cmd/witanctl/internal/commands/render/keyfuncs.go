package render

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"text/template"

	"github.com/witan-kv/witan/openapi/client"
)

// pair is a key with its value, as templates see it.
type pair struct{ Key, Value string }

// keySet is the keys of a snapshot.
type keySet struct {
	pairs []pair // sorted by key
	lists lists  // whose items are returned in the order of their indexes

	scope     *scope          // may be nil
	published *publishedFuncs // may be nil
	lastPools pools
}

// keyFuncs returns the template functions that read keys.
func (r resource) keyFuncs(values map[string]string) template.FuncMap {
	s := keySet{scope: r.scope, published: r.published, lastPools: r.lastPools}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		s.pairs = append(s.pairs, pair{key, values[key]})
	}
	inherited := s // for the functions that confd has too
	if r.confd {
		inherited.scope = nil // confd takes a key that it has not read for missing
	} else {
		s.lists = findLists(s.pairs) // confd sorts lists as text
		inherited.lists = s.lists
	}
	return template.FuncMap{
		"exists": inherited.exists,
		"get":    inherited.get,
		"getv":   inherited.getv,
		"gets":   inherited.gets,
		"getvs":  inherited.getvs,
		"ls":     inherited.ls,
		"lsdir":  inherited.lsdir,

		"getallkvs":     func() []pair { return s.lists.sort(slices.Clone(s.pairs)) },
		"service":       s.service,
		"services":      s.services,
		"serviceOrLast": s.serviceOrLast,
		"key":           func(key string) (string, error) { return s.getv(key) },
		"keyOrDefault":  s.keyOrDefault,
	}
}

func (s keySet) search(key string) (int, bool) {
	return slices.BinarySearchFunc(s.pairs, key, func(p pair, key string) int { return strings.Compare(p.Key, key) })
}

// withPrefix keeps a lookup inside a loop from scanning all keys.
func (s keySet) withPrefix(prefix string) []pair {
	start, _ := s.search(prefix)
	end := start
	for end < len(s.pairs) && strings.HasPrefix(s.pairs[end].Key, prefix) {
		end++
	}
	return s.pairs[start:end]
}

// find tries the key as it is first, since one of v3 may have the name "..".
func (s keySet) find(key string) (int, bool) {
	if i, found := s.search(key); found {
		return i, true
	}
	return s.search(client.CleanKey(key))
}

func (s keySet) exists(key string) (bool, error) {
	if _, found := s.find(key); found {
		return true, nil
	}
	return false, s.scope.checkKey(key)
}

func (s keySet) get(key string) (pair, error) {
	if i, found := s.find(key); found {
		return s.pairs[i], nil
	}
	if err := s.scope.checkKey(key); err != nil {
		return pair{}, err
	}
	return pair{}, fmt.Errorf("key %s does not exist, or is outside the template's prefix and keys", key)
}

func (s keySet) getv(key string, fallback ...string) (string, error) {
	if _, found := s.find(key); !found && len(fallback) > 0 {
		return fallback[0], s.scope.checkKey(key)
	}
	p, err := s.get(key)
	return p.Value, err
}

// keyOrDefault also replaces an empty value, as consul-template does.
func (s keySet) keyOrDefault(key, fallback string) (string, error) {
	value, err := s.getv(key, fallback)
	return cmp.Or(value, fallback), err
}

func (s keySet) gets(pattern string) ([]pair, error) {
	pattern = client.CleanKey(pattern)
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%s: %w", pattern, err)
	}
	if err := s.scope.checkPattern(pattern); err != nil {
		return nil, err
	}
	literal := pattern[:strings.IndexAny(pattern+"*", `*?[\`)]
	matches := []pair{}
	for _, p := range s.withPrefix(literal) {
		if ok, _ := path.Match(pattern, p.Key); ok {
			matches = append(matches, p)
		}
	}
	return s.lists.sort(matches), nil
}

// getvs sorts by value, as confd does.
func (s keySet) getvs(pattern string) ([]string, error) {
	matches, err := s.gets(pattern)
	values := make([]string, len(matches))
	for i, p := range matches {
		values[i] = p.Value
	}
	slices.Sort(values)
	return values, err
}

func (s keySet) ls(dir string) ([]string, error) {
	names := s.children(dir, false)
	if _, isKey := s.find(dir); isKey && len(names) == 0 {
		return []string{path.Base(dir)}, nil
	}
	return names, s.scope.checkDir(dir)
}

func (s keySet) lsdir(dir string) ([]string, error) {
	return s.children(dir, true), s.scope.checkDir(dir)
}

func (s keySet) children(dir string, onlyDirs bool) []string {
	prefix := strings.TrimSuffix(client.CleanKey(dir), "/") + "/"
	names := []string{}
	for _, p := range s.withPrefix(prefix) {
		if name, _, isDir := strings.Cut(p.Key[len(prefix):], "/"); name != "" && (isDir || !onlyDirs) {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return s.lists.compare(prefix+a, prefix+b) })
	return slices.Compact(names)
}
