package flatten

import (
	"path"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/v2key"
)

// Entry is a value of a document with its key. Maps and lists are directories.
type Entry struct {
	Value
	Key    string // "/" for the document itself
	Parent string // the key of the map or list that has it
	Name   string // as the document spells it

	padded bool // see Naming.ListDigits
}

// IsDir reports whether e is a map or a list.
func (e Entry) IsDir() bool { return e.Each != nil }

// IsPath reports whether the name has several parts, as in "a/b". Other names may then lead to the same directory.
func (e Entry) IsPath() bool { return strings.Contains(e.Name, "/") }

// StoredName returns the name as its key spells it. It differs from Name if that begins or ends with a slash.
func (e Entry) StoredName() string { return e.Key[len(strings.TrimSuffix(e.Parent, "/"))+1:] }

// Naming says how the names of a document become keys. The zero value gives the clean paths of v2.
type Naming struct {
	Exact      bool // names are not cleaned, as in v3
	ListDigits int  // the names of list items get leading zeros up to this length
}

// Walk visits root and all values in it, each directory before its contents. visit must not call Each.
func (n Naming) Walk(root Value, visit func(Entry) error) error {
	return n.walk(Entry{Value: root, Key: "/"}, visit)
}

func (n Naming) walk(e Entry, visit func(Entry) error) error {
	e.padded = n.ListDigits > 1
	if err := visit(e); err != nil || !e.IsDir() {
		return err
	}
	position := 0
	return e.Each(func(name string, child Value) error {
		if e.Kind == List {
			name = strconv.Itoa(position)
			if n.ListDigits > 0 && len(name) > n.ListDigits {
				return ErrorAt(child.Line, "the list %q has too many items for --list-digits %d", e.Key, n.ListDigits)
			}
			name = strings.Repeat("0", max(n.ListDigits-len(name), 0)) + name
			position++
		}
		if !n.Exact && strings.Contains(name, "//") { // a program would not find https://a under the name https:/a
			return ErrorAt(child.Line, `the name %q in %q has "//", which a v2 key cannot have: rename it, or store the file as one value`, name, e.Key)
		}
		key, valid := n.join(e.Key, name)
		if !valid {
			return ErrorAt(child.Line, "%q in %q is not a valid name for a key", name, e.Key)
		}
		return n.walk(Entry{Value: child, Key: key, Parent: e.Key, Name: name}, visit)
	})
}

// join returns the key of a name in the directory dir.
func (n Naming) join(dir, name string) (key string, valid bool) {
	if n.Exact && name != "" && name != "/" { // nothing is cleaned but the slash that joins the two
		return strings.TrimSuffix(dir, "/") + "/" + strings.TrimPrefix(name, "/"), true
	}
	key = path.Join(dir, name)
	return key, name != "" && name != "/" && key != dir && v2key.CheckWrite(name) == nil
}
