package render

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// scope is the part of the key space that a template reads. A snapshot says nothing about other keys, so a function
// that is asked for one must fail: an empty result would pass for a missing key, or a service without instances.
//
// A nil scope refuses nothing.
type scope struct {
	prefix      string     // "" if there is none
	roots       [][]string // the segments of each root, relative to the prefix
	skipsHidden bool       // v2 reads a name that begins with an underscore only as part of a root
}

func (src *source) scope() *scope {
	sc := &scope{prefix: strings.TrimSuffix(src.prefix, "/"), skipsHidden: src.space.Layout() == treefile.V2}
	for _, root := range src.roots {
		sc.roots = append(sc.roots, segments(src.relative(root)))
	}
	return sc
}

func segments(key string) []string {
	return strings.FieldsFunc(key, func(r rune) bool { return r == '/' })
}

// checkKey fails unless the key is at or below a root.
func (sc *scope) checkKey(key string) error {
	return sc.check(key, func(names, root []string) bool {
		return len(names) >= len(root) && slices.Equal(names[:len(root)], root)
	})
}

// checkDir also accepts a directory above a root, whose listing has the part that is read.
func (sc *scope) checkDir(dir string) error {
	return sc.check(dir, func(names, root []string) bool {
		depth := min(len(names), len(root))
		return slices.Equal(names[:depth], root[:depth])
	})
}

// checkPattern is checkDir for a valid pattern.
func (sc *scope) checkPattern(pattern string) error {
	return sc.check(pattern, func(names, root []string) bool {
		for i := range min(len(names), len(root)) {
			matches, err := path.Match(names[i], root[i])
			if err != nil {
				return true // a slash in a character class, as in [^/], has split the pattern in the wrong place
			}
			if !matches {
				return false
			}
		}
		return true
	})
}

// check fails unless the segments of name overlap with a root, and none of those below that root is hidden.
func (sc *scope) check(name string, overlaps func(names, root []string) bool) error {
	if sc == nil {
		return nil
	}
	name = client.CleanKey(name)
	names := segments(name)
	problem := "is outside the template's keys"
	for _, root := range sc.roots {
		if !overlaps(names, root) {
			continue
		}
		below := names[min(len(names), len(root)):]
		if !sc.skipsHidden || !slices.ContainsFunc(below, isHidden) {
			return nil
		}
		problem = "is hidden, so the template does not read it"
	}
	if sc.prefix != "" {
		name += " (below the prefix " + sc.prefix + ")"
	}
	return fmt.Errorf("%s %s; add it to --keys, or to keys in the configuration file", name, problem)
}

func isHidden(name string) bool { return strings.HasPrefix(name, "_") }

// checkServiceName refuses a service name under a prefix. The name means /services/NAME at the root, but all keys of
// such a template are relative to the prefix.
func (sc *scope) checkServiceName(name string) error {
	if sc == nil || sc.prefix == "" {
		return nil
	}
	return fmt.Errorf("the service %s cannot be found by name under the prefix %s; remove the prefix and list both %s and /services/%s in keys, "+
		"or begin the name with a slash for a directory below the prefix", name, sc.prefix, sc.prefix, name)
}
