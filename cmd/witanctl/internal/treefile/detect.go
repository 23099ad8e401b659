package treefile

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/formats"
)

// Format is the layout of a file, as messages name it.
type Format string

// The formats that Parse reads. All but Plain hold whole paths.
const (
	Plain          Format = "a plain document"
	Dump           Format = "a dump"
	V3Dump         Format = "a dump of v3's keys"
	ConsulExport   Format = "an export of Consul"
	EtcdV3Export   Format = "the output of etcdctl get -w json"
	EtcdV2Response Format = "an answer of GET /v2/keys"
	EtcdV2Node     Format = "a node of the v2 API"
	EtcdV2List     Format = "a list of keys as etcddump writes it"

	etcdSnapshot Format = "a snapshot of etcd 0.4" // see ParseEtcdSnapshot
)

// HasRoot reports whether a file of the format says which directory was read.
func (f Format) HasRoot() bool { return f.IsDump() || f == EtcdV2Response || f == EtcdV2Node }

// IsDump reports whether witanctl writes the format.
func (f Format) IsDump() bool { return f == Dump || f == V3Dump }

// hasPaths reports whether the keys of the format are read as the paths of a tree.
func (f Format) hasPaths() bool { return f != V3Dump && f != ConsulExport && f != EtcdV3Export }

// The names that the formats have at their top level, and in the items of those that are lists.
const (
	topNames  = " format root rootencoding nodes index revision header kvs more count action node prevnode errorcode message cause " + nodeNames
	nodeNames = " key value dir ttl expiration encoding nodes index createdindex modifiedindex "
	itemNames = " flags namespace partition session lockindex createindex modifyindex " + nodeNames
)

// errDecided ends the reading once the format is known.
var errDecided = errors.New("the format is known")

// detector reads as little of a document as it takes to tell its format. A format is chosen by
// names and values that a configuration does not have by chance.
type detector struct {
	format Format
	seen   map[string]value // at the top level, or in the first item
}

func detect(read syntax) (Format, error) {
	d := detector{format: Plain, seen: map[string]value{}}
	err := read(func(root value) error {
		switch root.Kind {
		case mapping:
			return root.Each(d.topField)
		case list:
			return root.Items(d.firstItem)
		}
		return nil
	})
	switch {
	case d.format == etcdSnapshot:
		return "", fmt.Errorf("it is %s; use 'witanctl import'", d.format)
	case errors.Is(err, errDecided):
		return d.format, nil
	case err != nil:
		return "", err
	case d.has("errorcode") && d.has("message"):
		return "", fmt.Errorf("it is an error of the v2 API, and has no keys: %s", d.seen["message"].Text)
	case d.hasPath() && d.has("modifiedindex"):
		return EtcdV2Node, nil
	}
	return Plain, nil
}

func (d *detector) decide(format Format) error {
	d.format = format
	return errDecided
}

func (d *detector) has(name string) bool {
	_, found := d.seen[name]
	return found
}

func (d *detector) hasPath() bool { return strings.HasPrefix(d.seen["key"].Text, "/") }

func (d *detector) topField(name string, v value) error {
	if name == "Root" && v.Kind == mapping {
		return d.decideBy(v, etcdSnapshot, "Children")
	}
	name = strings.ToLower(name)
	d.seen[name] = v
	switch {
	case !slices.Contains(strings.Fields(topNames), name):
		return errDecided
	case name == "format" && v.Text == formats.DumpV3:
		return d.decide(V3Dump)
	case name == "format" && strings.HasPrefix(v.Text, dumpFormatPrefix):
		return d.decide(Dump)
	case name == "header" && v.Kind == mapping:
		return d.decideBy(v, EtcdV3Export, "raft_term")
	case name == "kvs" && v.Kind == list:
		return v.Items(func(kv value) error { return d.decideBy(kv, EtcdV3Export, "create_revision") })
	case name == "node" && v.Kind == mapping && d.seen["action"].Text == "get":
		return d.decide(EtcdV2Response)
	case name == "node" && v.Kind == mapping:
		return d.decideBy(v, EtcdV2Response, "modifiedIndex")
	case name == "nodes" && v.Kind == list && d.seen["dir"].Text == "true":
		return v.Items(func(n value) error { return d.decideBy(n, EtcdV2Node, "modifiedIndex") })
	}
	return v.Skip()
}

// decideBy chooses format if there is an entry called telling at any depth of v.
func (d *detector) decideBy(v value, format Format, telling string) error {
	if v.Each == nil {
		return nil
	}
	return v.Each(func(name string, entry value) error {
		if name == telling {
			return d.decide(format)
		}
		return d.decideBy(entry, format, telling)
	})
}

func (d *detector) firstItem(item value) error {
	if item.Kind != mapping {
		return errDecided
	}
	err := item.Each(func(name string, v value) error {
		name = strings.ToLower(name)
		if d.seen[name] = v; !slices.Contains(strings.Fields(itemNames), name) {
			return errDecided
		}
		return v.Skip()
	})
	switch {
	case err != nil:
		return err
	case d.has("key") && d.has("value") && d.has("flags"):
		return d.decide(ConsulExport)
	case d.hasPath() && (d.has("value") || d.has("dir")), d.has("key") && d.has("dir") && d.has("ttl"):
		return d.decide(EtcdV2List)
	case d.has("key") && isBase64Text(d.seen["value"]):
		return errors.New(`it is a list of keys and values, but may or may not be in base64: Consul's has "flags", and etcd's keys begin with /; ` +
			"add --plain to store the list as it is")
	}
	return errDecided
}

func isBase64Text(v value) bool {
	data, err := base64.StdEncoding.DecodeString(v.Text)
	return err == nil && len(data) > 0 && utf8.Valid(data)
}
