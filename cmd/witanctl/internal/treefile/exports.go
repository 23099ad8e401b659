package treefile

import (
	"errors"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/contender"
)

// addV3 adds a key of a store without directories. In a tree, a key that ends with a slash stands for one.
func (l *loader) addV3(r record) error {
	if l.Layout == V3 {
		return l.nodes.addExact(r)
	}
	name, isDir := strings.CutSuffix(strings.TrimPrefix(r.Key, "/"), "/")
	key := Clean(name)
	if key != "/"+name || r.Key == "" {
		return errorAt(r.line, `%q cannot be a key: one of its parts is empty, "." or ".."`, r.Key)
	}
	r.Key, r.Dir, r.Lease = key, isDir || key == "/", 0
	return l.nodes.add(r)
}

// skipsContender is for a key that is about to lose its lease, after which no plan could recognize it as a contender.
func (l *loader) skipsContender(key string, lease int64) bool {
	skips := contender.Is(key, 0, lease)
	if skips {
		l.note(key, "keys that held or awaited a lock or an election are skipped")
	}
	return skips
}

// skipLeased is for an exported key that a lease or a session would delete. An export has no TTLs, so loading the key
// would make it permanent, and a dead instance would be listed for ever.
func (l *loader) skipLeased(r record) error {
	if !l.SkipLeased {
		return errorAt(r.line, "%q has a lease or a session, and would never expire; add --skip-leased to leave out such keys, "+
			"or, from etcd, copy them with 'witanctl migrate'", r.Key)
	}
	l.note(r.Key, "keys with a lease or a session are skipped")
	return nil
}

// readConsul reads the output of `consul kv export`, or of Consul's GET /v1/kv/?recurse. Values are in base64.
func (l *loader) readConsul(root value) error {
	scopes := map[string]string{} // the namespace and the partition
	return root.Items(func(item value) error {
		r := record{line: item.Line}
		var flagged, locked bool
		err := item.Fields(func(name string, v value) (err error) {
			switch name {
			case "key":
				r.Key, err = v.AsText(name)
			case "value":
				r.Value, err = v.AsBase64(name)
			case "flags":
				flagged, err = v.Text != "0", v.Skip()
			case "session":
				locked, err = v.Text != "", v.Skip()
			case "namespace", "partition":
				if earlier, found := scopes[name]; found && earlier != v.Text {
					return errorAt(v.Line, "there is more than one %s; export each by itself", name)
				}
				scopes[name], err = v.AsText(name)
			case "lockindex", "createindex", "modifyindex":
				err = v.Skip()
			default:
				err = v.Unknown(name)
			}
			return err
		})
		if err != nil {
			return err
		}
		if locked {
			return l.skipLeased(r)
		}
		if flagged {
			l.note(r.Key, "Consul's flags are not stored")
		}
		return l.addV3(r)
	})
}

// readV3 reads a RangeResponse of etcd's v3 API. Keys and values are in base64, and an empty value is left out.
func (l *loader) readV3(root value) error {
	keys, values := 0, 0
	err := root.Fields(func(name string, v value) error {
		switch name {
		case "header", "count":
			return v.Skip()
		case "more":
			more, err := v.AsBool(name)
			if more {
				err = errors.New(`it has only some of the keys ("more" is true); export them without --limit`)
			}
			return err
		case "kvs":
			return v.Items(func(item value) error {
				hasValue, err := l.readV3Pair(item)
				if keys++; hasValue {
					values++
				}
				return err
			})
		}
		return v.Unknown(name)
	})
	switch {
	case err != nil:
		return err
	case keys == 0:
		return errors.New("it has no keys; export them with --prefix")
	case values == 0:
		return errors.New("it has no values; export the keys without --keys-only")
	}
	return nil
}

func (l *loader) readV3Pair(item value) (hasValue bool, _ error) {
	r := record{line: item.Line}
	var lease int64
	leased := false
	err := item.Fields(func(name string, v value) (err error) {
		switch name {
		case "key":
			r.Key, err = v.AsBase64(name)
		case "value":
			r.Value, err = v.AsBase64(name)
			hasValue = true
		case "lease":
			lease, _ = strconv.ParseInt(v.Text, 10, 64) // 0 if a tool has rewritten the number
			leased = v.Kind != null && v.Text != "0"
			err = v.Skip()
		case "create_revision", "mod_revision", "version":
			err = v.Skip()
		default:
			err = v.Unknown(name)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	if l.skipsContender(r.Key, lease) {
		return hasValue, nil
	}
	if leased {
		return hasValue, l.skipLeased(r)
	}
	return hasValue, l.addV3(r)
}
