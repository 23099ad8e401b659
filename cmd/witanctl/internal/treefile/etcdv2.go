package treefile

import (
	"errors"
	"strings"
)

// readV2Response reads the body of GET /v2/keys/…, or the output of `etcdctl -o json` in its v2 form.
func (l *loader) readV2Response(root value) error {
	return root.Fields(func(name string, v value) error {
		switch {
		case name == "node":
			return l.readV2Root(v)
		case name == "action" && v.Text != "get":
			return errors.New("it is not the answer to a read")
		case name == "action", name == "prevnode" && v.Kind == null:
			return nil
		}
		return v.Unknown(name)
	})
}

func (l *loader) readV2Root(v value) (err error) {
	l.root, err = l.readV2Node(v)
	return err
}

func (l *loader) readV2Item(v value) error {
	_, err := l.readV2Node(v)
	return err
}

// readV2Node reads a node of the v2 API with those below it, and returns its key. An item of
// etcddump has the same fields, with null for those that do not apply. The root has no key.
func (l *loader) readV2Node(node value) (string, error) {
	n := nodeFields{record: record{line: node.Line}}
	var hasValue, expires bool
	err := node.Fields(func(name string, v value) error {
		switch name {
		case "value":
			hasValue = v.Kind != null
		case "expiration":
			expires = v.Kind != null
			return v.Skip()
		case "nodes":
			return v.Items(l.readV2Item)
		case "index", "createdindex", "modifiedindex":
			return v.Skip()
		}
		return n.read(name, v)
	})
	if err == nil {
		err = n.finish()
	}
	if err != nil {
		return "", err
	}
	if !n.Dir && !hasValue {
		return "", errorAt(n.line, "%q has no value; export the keys without keysOnly", n.Key)
	}
	if expires || n.TTL != 0 {
		n.TTL = max(n.TTL, 1) // a key that was about to expire must not become permanent
	}
	if n.encoding == "" && strings.Contains(n.Value, "\ufffd") {
		l.note(n.Key, "the v2 API shows bytes that are not UTF-8 as U+FFFD, and they are stored so")
	}
	return n.Key, l.nodes.add(n.record)
}
