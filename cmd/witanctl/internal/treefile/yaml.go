package treefile

import (
	"encoding/base64"
	"io"
	"math"
	"strings"

	"go.yaml.in/yaml/v4"
)

const (
	// maxAliasBytes is how much aliases may add to a document, since a few lines of them can stand
	// for billions of nodes. Each node counts as aliasNodeBytes and its text.
	maxAliasBytes  = 128 << 20
	aliasNodeBytes = 64
	// maxNamesBeforeMerge is how many names of a map are kept in case "<<" follows.
	maxNamesBeforeMerge = 10_000
)

// yamlReader turns the nodes of the YAML library into values. It resolves aliases and merge keys
// itself, because the library's decoder takes quadratic time in the names of a map.
type yamlReader struct {
	pieces     *yamlPieces
	expanding  map[*yaml.Node]bool // the anchored nodes that are being read through an alias
	aliasBytes int
	depth      int
}

func yamlSyntax(in io.Reader, pieceBytes, document int) syntax {
	return func(visit func(value) error) error {
		r := &yamlReader{pieces: newYAMLPieces(in, pieceBytes), expanding: map[*yaml.Node]bool{}}
		if r.pieces.document = document; document > 0 {
			r.pieces.size = math.MaxInt // only a file's first document can be cut
		}
		root, err := r.pieces.next()
		if err != nil {
			return err
		}
		return r.visit("", root, func(_ string, v value) error { return visit(v) })
	}
}

func (r *yamlReader) visit(name string, n *yaml.Node, visit visitor) error {
	if n.Kind == yaml.AliasNode {
		if r.expanding[n.Alias] {
			return errorAt(n.Line, "the anchor %q contains itself", n.Value)
		}
		r.expanding[n.Alias] = true
		defer delete(r.expanding, n.Alias)
		return r.visit(name, n.Alias, func(name string, v value) error {
			v.Line = n.Line
			return visit(name, v)
		})
	}
	if len(r.expanding) > 0 {
		if r.aliasBytes += aliasNodeBytes + len(name) + len(n.Value); r.aliasBytes > maxAliasBytes {
			return errorAt(n.Line, "excessive aliasing: the aliases stand for more than %d MiB", maxAliasBytes>>20)
		}
	}
	if r.depth++; r.depth > maxNesting {
		return errorAt(n.Line, "there are more than %d levels", maxNesting)
	}
	defer func() { r.depth-- }()
	v, err := r.value(n)
	if err != nil {
		return err
	}
	return visit(name, v)
}

func (r *yamlReader) value(n *yaml.Node) (value, error) {
	v := value{Kind: scalar, Text: n.Value, Line: n.Line}
	switch tag := n.ShortTag(); {
	case !strings.HasPrefix(tag, "!!"): // the error omits the tag, which may be a password
		return v, errorAt(n.Line, "a value that begins with ! is a tag in YAML, which would be lost; remove the tag, or quote the value")
	case n.Kind == yaml.MappingNode:
		v.Kind, v.Each = mapping, func(visit visitor) error { return r.eachEntry(n, visit) }
	case n.Kind == yaml.SequenceNode:
		v.Kind, v.Each = list, func(visit visitor) error { return r.eachItem(n, visit) }
	case tag == "!!null":
		v.Kind, v.Text = null, ""
		v.Blank = n.Value == "" && n.Style&yaml.TaggedStyle == 0
	case tag == "!!binary":
		data, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(n.Value), ""))
		if err != nil {
			return v, errorAt(n.Line, "the !!binary value is not valid base64")
		}
		v.Text = string(data)
	}
	return v, nil
}

func (r *yamlReader) eachItem(n *yaml.Node, visit visitor) error {
	for item, err := range r.pieces.entries(n) {
		if err == nil {
			err = r.visit("", item[0], visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eachEntry visits the entries of a mapping, and then those that its merge key adds.
func (r *yamlReader) eachEntry(n *yaml.Node, visit visitor) error {
	var names []string
	var merge *yaml.Node
	for entry, err := range r.pieces.entries(n) {
		if err != nil {
			return err
		}
		name, err := nameOf(entry[0], n.Style&yaml.FlowStyle != 0)
		switch {
		case err != nil:
		case isPastedEntry(entry[0], entry[1]):
			err = errorAt(entry[1].Line, "a no-break space (U+00A0) follows the colon; replace it with a space, or quote the value")
		case !isMergeKey(entry[0]):
			if merge != nil || len(names) < maxNamesBeforeMerge {
				names = append(names, name)
			}
			err = r.visit(name, entry[1], visit)
		case merge != nil:
			err = errorAt(entry[0].Line, `"<<" occurs twice; write <<: [*first, *second]`)
		case len(names) == maxNamesBeforeMerge:
			err = errorAt(entry[0].Line, `"<<" must be among the first %d names of its map`, maxNamesBeforeMerge)
		default:
			merge = entry[1]
		}
		if err != nil {
			return err
		}
	}
	if merge == nil {
		return nil
	}
	return r.visit("", merge, func(_ string, sources value) error { return mergeInto(names, sources, visit) })
}

// mergeInto visits the entries of a map, or of a list of maps, whose names are not taken yet.
func mergeInto(names []string, sources value, visit visitor) error {
	taken := map[string]bool{}
	mergeOne := func(source value) error {
		if source.Kind != mapping {
			return errorAt(source.Line, `"<<" needs a map or a list of maps`)
		}
		for _, name := range names {
			taken[name] = true
		}
		names = nil
		return source.Each(func(name string, v value) error {
			if taken[name] {
				return v.Skip()
			}
			names = append(names, name)
			return visit(name, v)
		})
	}
	if sources.Kind == list {
		return sources.Items(mergeOne)
	}
	return mergeOne(sources)
}

func isMergeKey(key *yaml.Node) bool { return key.Value == "<<" && key.ShortTag() == "!!merge" }

func nameOf(key *yaml.Node, inBraces bool) (string, error) {
	line := key.Line
	if key.Kind == yaml.AliasNode {
		key = key.Alias
	}
	switch {
	case key.Kind != yaml.ScalarNode:
		return "", errorAt(line, "a name must be text, not a map or a list; quote a value that begins with {{")
	case inBraces && key.Style == 0 && (strings.HasPrefix(key.Value, "//") || strings.HasPrefix(key.Value, "/*")):
		return "", errorAt(line, "%q would be a name; comments in YAML begin with #, and JSON has none", key.Value)
	}
	return key.Value, nil
}
