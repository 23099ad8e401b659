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

	published *publishedFuncs // may be nil
	lastPools pools
}

// keyFuncs returns the template functions that read keys. Without orderLists all results are in the order of text.
func keyFuncs(values map[string]string, orderLists bool, published *publishedFuncs, lastPools pools) template.FuncMap {
	s := keySet{published: published, lastPools: lastPools}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		s.pairs = append(s.pairs, pair{key, values[key]})
	}
	if orderLists {
		s.lists = findLists(s.pairs)
	}
	return template.FuncMap{
		"exists":    s.exists,
		"get":       s.get,
		"getv":      s.getv,
		"gets":      s.gets,
		"getvs":     s.getvs,
		"getallkvs": func() []pair { return s.lists.sort(slices.Clone(s.pairs)) },
		"ls":        s.ls,
		"lsdir":     s.lsdir,
		"service":   s.service,
		"services":  s.services,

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

func (s keySet) exists(key string) bool {
	_, found := s.find(key)
	return found
}

func (s keySet) get(key string) (pair, error) {
	i, found := s.find(key)
	if !found {
		return pair{}, fmt.Errorf("key %s does not exist, or is outside the template's prefix and keys", key)
	}
	return s.pairs[i], nil
}

func (s keySet) getv(key string, fallback ...string) (string, error) {
	p, err := s.get(key)
	if err != nil && len(fallback) > 0 {
		return fallback[0], nil
	}
	return p.Value, err
}

// keyOrDefault also replaces an empty value, as consul-template does.
func (s keySet) keyOrDefault(key, fallback string) string {
	p, _ := s.get(key) // a missing key has no value
	return cmp.Or(p.Value, fallback)
}

func (s keySet) gets(pattern string) ([]pair, error) {
	pattern = client.CleanKey(pattern)
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%s: %w", pattern, err)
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

func (s keySet) ls(dir string) []string {
	names := s.children(dir, false)
	if len(names) == 0 && s.exists(dir) {
		return []string{path.Base(dir)}
	}
	return names
}

func (s keySet) lsdir(dir string) []string { return s.children(dir, true) }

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
