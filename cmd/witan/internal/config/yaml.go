package config

import (
	"iter"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
)

// scalarText returns a scalar in the syntax of the command line. etcd reads YAML 1.1, where yes and
// off are booleans, and takes 1e4 for a whole number.
func scalarText(spec flagSpec, n *yaml.Node) string {
	if d, ok := nanoseconds(spec, n); ok {
		return d.String()
	}
	switch spec.field.(type) {
	case *bool, nil: // nil: an ignored flag, whose value is only compared with its default
		switch strings.ToLower(n.Value) {
		case "y", "yes", "on", "true":
			return "true"
		case "n", "no", "off", "false":
			return "false"
		}
	case *string, *List: // a name may be 1e3
		if spec.name != "auth-token-ttl" { // a number that is checked later
			return n.Value
		}
	}
	return numberText(n)
}

// numberText returns a scalar as it is, except that a whole number loses its exponent and fraction.
func numberText(n *yaml.Node) string {
	if f, err := strconv.ParseFloat(n.Value, 64); err == nil && n.ShortTag() == "!!float" && f == math.Trunc(f) {
		return strconv.FormatFloat(f, 'f', 0, 64)
	}
	return n.Value
}

// nanoseconds reads a time of etcd that is written as a number. witan's own times need a unit.
func nanoseconds(spec flagSpec, n *yaml.Node) (time.Duration, bool) {
	if _, isTime := spec.field.(*time.Duration); !isTime || !spec.isEtcds() {
		return 0, false
	}
	number, err := strconv.ParseInt(numberText(n), 0, 64)
	return time.Duration(number), err == nil
}

// urlText returns a URL that is written as the fields of Go's url.URL.
func urlText(mapping *yaml.Node) string {
	fields := map[string]string{}
	for key, value := range entries(mapping) {
		if isPlain(value) {
			fields[strings.ToLower(key.Value)] = value.Value
		}
	}
	return (&url.URL{Scheme: fields["scheme"], Host: fields["host"], Path: fields["path"]}).String()
}

// entries yields the keys and values of a mapping, and then those that it merges with "<<" and does
// not have itself.
func entries(mapping *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		owners := map[string]*yaml.Node{} // the first mapping that has a key
		visited := map[*yaml.Node]bool{}  // an alias may refer to a mapping that contains it
		for todo := []*yaml.Node{mapping}; len(todo) > 0; {
			m := todo[0]
			if todo = todo[1:]; visited[m] {
				continue
			}
			visited[m] = true
			for pair := range slices.Chunk(m.Content, 2) {
				key, value := resolveAlias(pair[0]), resolveAlias(pair[1])
				if merged := mergedMappings(key, value); merged != nil {
					todo = append(merged, todo...)
				} else if owner := owners[key.Value]; owner == nil || owner == m {
					if owners[key.Value] = m; !yield(key, value) {
						return
					}
				}
			}
		}
	}
}

// mergedMappings returns the mappings that an entry merges, or nil if it is not a valid merge.
func mergedMappings(key, value *yaml.Node) (mappings []*yaml.Node) {
	if key.ShortTag() != "!!merge" {
		return nil
	}
	items := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		items = value.Content
	}
	for _, item := range items {
		if item = resolveAlias(item); item.Kind != yaml.MappingNode {
			return nil
		}
		mappings = append(mappings, item)
	}
	return mappings
}

// resolveAlias returns the node that a YAML alias refers to, or n if it is not an alias.
func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// isPlain reports whether n is a single value.
func isPlain(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && !isNull(n) }

// isPlainList reports whether n is a list of single values.
func isPlainList(n *yaml.Node) bool {
	return n.Kind == yaml.SequenceNode && !slices.ContainsFunc(n.Content, func(item *yaml.Node) bool { return !isPlain(resolveAlias(item)) })
}
