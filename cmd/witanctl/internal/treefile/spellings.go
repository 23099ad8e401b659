package treefile

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// Frameworks accept several spellings of one setting. If an overlay uses another spelling than its base, both keys are
// stored, and the program may well prefer the base's value.

var (
	// separators are what formats put between the parts of a name. ":" and "__" are those of .NET.
	separators = strings.NewReplacer("__", "/", ".", "/", ":", "/", "_", "/", "-", "/", "[", "/", "]", "")
	// camelHump matches where a word of jdbcUrl ends and the next begins.
	camelHump = regexp.MustCompile(`([\p{Ll}\d])(\p{Lu})`)
	// itemIndex matches the position in a name such as hosts[0].
	itemIndex = regexp.MustCompile(`\[\d+\]`)
)

// spellings returns the normal forms of a key. Two keys mean one setting if they have a form in common, as do db.host,
// db/host and DB_HOST, or jdbc-url, jdbcUrl and JDBCURL. A single form without any separators would also equate
// user.name with username.
func spellings(key string) []string {
	forms := []string{key, camelHump.ReplaceAllString(key, "$1/$2"), joinWords(key)}
	for i, form := range forms {
		forms[i] = separators.Replace(strings.ToLower(form))
	}
	return forms
}

// joinWords removes the hyphens and underscores between words, as Spring's relaxed binding does. Those between numbers
// stay, because ip-1-11 is not ip-11-1.
func joinWords(key string) string {
	chars := []rune(key)
	var joined strings.Builder
	for i, c := range chars {
		isInside := i > 0 && i < len(chars)-1
		if isInside && (c == '-' || c == '_') && areWords(chars[i-1], chars[i+1]) {
			continue
		}
		joined.WriteRune(c)
	}
	return joined.String()
}

// areWords reports whether two characters are letters, or a letter and a digit.
func areWords(a, b rune) bool {
	if unicode.IsDigit(a) {
		return unicode.IsLetter(b)
	}
	return unicode.IsLetter(a) && (unicode.IsLetter(b) || unicode.IsDigit(b))
}

// indexedLists returns the lists of which key is an item: /hosts for /hosts[0].port.
func indexedLists(key string) (lists []string) {
	for _, at := range itemIndex.FindAllStringIndex(key, -1) {
		lists = append(lists, key[:at[0]])
	}
	return lists
}

// spellingIndex finds a setting by any spelling of the key under which it was added.
type spellingIndex map[string]*layerSetting

func (x spellingIndex) add(key string, s *layerSetting) {
	for _, form := range spellings(key) {
		x[form] = s
	}
}

// find returns nil if no setting has a spelling of one of the keys.
func (x spellingIndex) find(keys ...string) *layerSetting {
	for _, key := range keys {
		for _, form := range spellings(key) {
			if s := x[form]; s != nil {
				return s
			}
		}
	}
	return nil
}

// stayingSettings indexes the earlier settings that an overlay does not replace.
type stayingSettings struct {
	values spellingIndex
	lists  spellingIndex // each with itself or one of its items
	dirs   spellingIndex // each with a setting below it
}

func indexStaying(settings []layerSetting) stayingSettings {
	x := stayingSettings{values: spellingIndex{}, lists: spellingIndex{}, dirs: spellingIndex{}}
	for i := range settings {
		s := &settings[i]
		if !s.IsDir() {
			x.values.add(s.Key, s)
		}
		if s.Kind == list {
			x.lists.add(s.Key, s)
		}
		for _, key := range indexedLists(s.Key) {
			x.lists.add(key, s)
		}
		// An underscore or a hyphen may join two words of one name, so they end no directory.
		for end, c := range s.Key {
			if end > 0 && strings.ContainsRune("/.[", c) {
				x.dirs.add(s.Key[:end], s)
			}
		}
	}
	return x
}

// checkSpellings fails if the overlay has another spelling of a setting that stays. It would not override that setting,
// and the program would get both. known has the keys of all earlier settings.
func (p *patch) checkSpellings(staying []layerSetting, known map[string]bool) error {
	earlier := indexStaying(staying)
	for _, s := range p.settings {
		if s.Kind == mapping || known[s.Key] {
			continue
		}
		// Spring also writes a list as one value, so hosts=a,b competes with hosts[0].
		other := cmp.Or(earlier.values.find(s.Key), earlier.values.find(indexedLists(s.Key)...), earlier.lists.find(s.Key))
		if replacesAll := s.Kind == list || p.removes(s); replacesAll {
			other = cmp.Or(other, earlier.dirs.find(s.Key))
		}
		if other != nil {
			return fmt.Errorf("%s: %q does not override %q (%s), because the two are spelled differently; use one spelling in all files",
				s.place(), s.Key[1:], other.Key[1:], other.place())
		}
	}
	return nil
}
