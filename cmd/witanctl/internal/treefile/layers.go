package treefile

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/flatten"
)

// Overlays follow JSON Merge Patch (RFC 7396): maps are merged, a null removes a setting, and anything else replaces it.
// The rules are applied to keys and not to nested names, so that files of different formats can be combined, and the
// name "db/host" means the same as db: {host: …}.

// Layer is a base file or an overlay.
type Layer struct {
	Warnings []string
	IsBlank  bool           // the file has only white space, and not even a comment
	settings []layerSetting // each directory before its contents
}

// IsEmpty reports whether the file has no document, not even an empty map.
func (l *Layer) IsEmpty() bool { return len(l.settings) == 0 }

// layerSetting is an entry of a file, whose contents have been read.
type layerSetting struct {
	flatten.Entry
	file string
}

func (s layerSetting) place() string {
	if s.Line == 0 {
		return s.file
	}
	return fmt.Sprintf("%s: line %d", s.file, s.Line)
}

// ParseLayer is Parse for a file that is combined with others. An overlay may be empty.
func ParseLayer(in io.Reader, o Options, isOverlay bool) (*Layer, error) {
	o.isLayer = true
	file, err := Parse(in, o)
	switch {
	case isOverlay && errors.Is(err, errEmpty):
		return &Layer{IsBlank: errors.Is(err, errBlank)}, nil
	case isOverlay && errors.Is(err, errManyDocuments):
		return nil, fmt.Errorf("%s; an overlay must have one, so split the file and repeat --overlay", strings.Split(err.Error(), ";")[0])
	case err != nil:
		return nil, err
	case file.Format != Plain:
		return nil, fmt.Errorf("it is %s, and --overlay combines only files of settings; add --plain if it is one", file.Format)
	case isOverlay && file.entries[0].Kind != mapping:
		return nil, errorAt(file.entries[0].Line, "an overlay must be a map of settings, and not a list")
	}
	layer := &Layer{Warnings: file.Warnings}
	for _, e := range file.entries {
		layer.settings = append(layer.settings, layerSetting{e, o.Name})
	}
	return layer, nil
}

// Merge applies each overlay in turn to the first layer.
func Merge(layers []*Layer, layout Layout) (*File, error) {
	settings := layers[0].settings
	for _, overlay := range layers[1:] {
		var err error
		if settings, err = newPatch(overlay).apply(settings); err != nil {
			return nil, err
		}
	}
	l := &loader{Options: Options{Layout: layout}, lists: flatten.Lists{}}
	for _, s := range settings {
		l.lists.Add(s.Entry)
		node := Node{Key: s.Key, Value: s.Text, Dir: s.IsDir()}
		if err := l.nodes.add(record{Node: node, line: s.Line, implied: node.Dir}); err != nil {
			return nil, err
		}
	}
	return l.file(Plain)
}

// patch is an overlay, prepared for looking up keys.
type patch struct {
	*Layer
	byKey   map[string]layerSetting
	parents map[string]bool // the directories above the values that it sets
	lists   flatten.Lists
}

func newPatch(overlay *Layer) *patch {
	p := &patch{Layer: overlay, byKey: map[string]layerSetting{}, parents: map[string]bool{}, lists: flatten.Lists{}}
	for _, s := range p.settings {
		p.byKey[s.Key] = s
		p.lists.Add(s.Entry)
	}
	for _, s := range p.settings {
		if p.removes(s) {
			continue
		}
		for dir := parentKey(s.Key); dir != ""; dir = parentKey(dir) {
			p.parents[dir] = true
		}
	}
	return p
}

func parentKey(key string) string { return key[:strings.LastIndexByte(key, '/')] }

// removes reports whether s is a null that removes a setting. In a list, a null is an ordinary empty value.
func (p *patch) removes(s layerSetting) bool {
	_, inList := p.lists.Find(s.Key)
	return s.Kind == null && !s.Blank && !inList
}

// apply returns the earlier settings that stay, followed by those of the overlay.
func (p *patch) apply(earlier []layerSetting) ([]layerSetting, error) {
	var merged []layerSetting
	known := map[string]bool{}
	earlierLists := map[string]bool{}
	for _, s := range earlier {
		for key := s.Key; key != ""; key = parentKey(key) {
			known[key] = true
		}
		if s.Kind == list {
			earlierLists[s.Key] = true
		}
	}
	for _, s := range earlier {
		by, replaced := p.replacement(s, earlierLists)
		// This is what remains of a map whose settings are all commented out, but it would remove the earlier ones.
		if by.Blank && (by.Key != s.Key || s.IsDir()) {
			return nil, fmt.Errorf(`%s: %q is empty, and would replace a map or a list of %s; delete the line to keep that, `+
				`or write null to remove it, or "" for an empty value`, by.place(), by.Key[1:], s.file)
		}
		if !replaced {
			merged = append(merged, s)
		}
	}
	if err := p.checkSpellings(merged, known); err != nil {
		return nil, err
	}
	return append(merged, slices.DeleteFunc(slices.Clone(p.settings), p.removes)...), nil
}

// replacement reports whether an earlier setting goes, and returns the overlay's setting at or above it, if that is why.
func (p *patch) replacement(s layerSetting, earlierLists map[string]bool) (by layerSetting, replaced bool) {
	for key := s.Key; key != ""; key = parentKey(key) {
		if by, found := p.byKey[key]; found && (by.Kind != mapping || earlierLists[key]) {
			return by, true
		}
	}
	_, inList := p.lists.Find(s.Key)
	_, named := p.byKey[s.Key]
	becomesDir := !s.IsDir() && (named || p.parents[s.Key])
	return layerSetting{}, inList || becomesDir
}
