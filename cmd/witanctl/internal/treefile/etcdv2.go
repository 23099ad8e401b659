package treefile

import (
	"errors"
	"strings"
)

// readV2Answer reads the body of GET /v2/keys/…, or the output of `etcdctl -o json` in its v2 form.
func (l *loader) readV2Answer(root value) error {
	return root.fields(func(name string, v value) error {
		switch {
		case name == "node":
			return l.readV2Root(v)
		case name == "action" && v.text != "get":
			return errors.New("it is not the answer to a read")
		case name == "action", name == "prevnode" && v.kind == null:
			return nil
		}
		return v.unknown(name)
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
	r := record{line: node.line}
	var encoding string
	var hasValue, expires bool
	err := node.fields(func(name string, v value) (err error) {
		switch name {
		case "key":
			r.Key, err = v.asText(name)
		case "value":
			r.Value, err = v.asText(name)
			hasValue = v.kind != null
		case "encoding":
			encoding, err = v.asText(name)
		case "dir":
			r.Dir, err = v.asBool(name)
		case "ttl":
			r.TTL, err = v.asInt(name)
			expires = expires || v.kind != null && r.TTL != 0
		case "expiration":
			expires, err = expires || v.kind != null, v.skip()
		case "nodes":
			err = v.items(l.readV2Item)
		case "index", "createdindex", "modifiedindex":
			err = v.skip()
		default:
			err = v.unknown(name)
		}
		return err
	})
	if err == nil {
		err = r.decode(encoding)
	}
	if err != nil {
		return "", err
	}
	if r.Key = Clean(r.Key); !r.Dir && !hasValue {
		return "", errorAt(r.line, "%q has no value; export the keys without keysOnly", r.Key)
	}
	if expires {
		r.TTL = max(r.TTL, 1) // a key that was about to expire must not become permanent
	}
	if encoding == "" && strings.Contains(r.Value, "\ufffd") {
		l.note(r.Key, "the v2 API shows bytes that are not UTF-8 as U+FFFD, and they are stored so")
	}
	return r.Key, l.nodes.add(r)
}
