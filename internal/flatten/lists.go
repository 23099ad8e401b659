package flatten

import "strings"

// Lists are the lists of a document. A list replaces the stored one as a whole, even when the rest of the document is
// merged: items are known only by their position, so whatever stayed of one would become a part of another.
//
// Each list is recorded as the text that precedes the position in its keys: "/admins/", or "/admins[" for names such as
// admins[0], with which Spring writes lists. Keys are those of Entry.Key.
type Lists map[string]listNaming

type listNaming struct{ padded bool } // positions may have leading zeros

// Add records the lists that an entry is or belongs to.
func (l Lists) Add(e Entry) {
	if e.Kind == List {
		l[strings.TrimSuffix(e.Key, "/")+"/"] = listNaming{padded: e.padded}
	}
	if name, _, isItem := strings.Cut(e.Key, "[0]"); isItem {
		l[name+"["] = listNaming{}
	}
}

// Find returns the outermost list of which key is an item, or a part of an item. The document need not have that item.
func (l Lists) Find(key string) (list string, found bool) {
	if len(l) == 0 {
		return "", false
	}
	for i := range len(key) {
		if key[i] != '/' && key[i] != '[' {
			continue
		}
		if naming, isList := l[key[:i+1]]; isList && naming.beginsWithPosition(key[i:]) {
			return key[:i+1], true
		}
	}
	return "", false
}

// beginsWithPosition reports whether text begins with a whole "/12" or "[12]".
func (n listNaming) beginsWithPosition(text string) bool {
	rest := strings.TrimLeft(text[1:], "0123456789")
	digits := text[1 : len(text)-len(rest)]
	switch {
	case digits == "", len(digits) > 1 && digits[0] == '0' && !n.padded:
		return false
	case text[0] == '[':
		return strings.HasPrefix(rest, "]")
	}
	return rest == "" || rest[0] == '/'
}
