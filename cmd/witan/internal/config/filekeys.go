package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// fileKeys describes a mapping of the configuration file. Its keys are in lower case, because etcd
// ignores their case. A value is the name of a flag, or the fileKeys of a nested block.
type fileKeys map[string]any

// fileKeys returns the top-level keys that are not names of flags. etcd decodes the file into its
// struct embed.Config, so the keys are that struct's JSON tags, and the Go names of fields without one.
func (p *parser) fileKeys() fileKeys {
	keys := fileKeys{
		"socket-options": fileKeys{"reuse-address": "socket-reuse-address", "reuse-port": "socket-reuse-port"},
		"discovery-config": fileKeys{
			"token": "discovery-token",
			"client": fileKeys{
				"endpoints": "discovery-endpoints", "dial-timeout": "discovery-dial-timeout", "request-timeout": "discovery-request-timeout",
				"keepalive-time": "discovery-keepalive-time", "keepalive-timeout": "discovery-keepalive-timeout",
				"max-request-bytes": "discovery-max-request-bytes", "max-recv-bytes": "discovery-max-recv-bytes",
				"auth": fileKeys{"username": "discovery-user", "password": "discovery-password", "token": "discovery-auth-token"}, //nolint:gosec // names of flags
				"secure": fileKeys{
					"cert": "discovery-cert", "key": "discovery-key", "cacert": "discovery-cacert", "server-name": "discovery-server-name",
					"insecure-transport": "discovery-insecure-transport", "insecure-skip-tls-verify": "discovery-insecure-skip-tls-verify",
				},
			},
		},

		// Of the fields without a tag, only these can change where etcd listens or whom it admits.
		"listenpeerurls": "listen-peer-urls", "listenclienturls": "listen-client-urls",
		"listenclienthttpurls": "listen-client-http-urls", "listenmetricsurls": "listen-metrics-urls",
		"advertisepeerurls": "initial-advertise-peer-urls", "advertiseclienturls": "advertise-client-urls",
		"lpurls": "listen-peer-urls", "lcurls": "listen-client-urls", // etcd 3.4
		"apurls": "initial-advertise-peer-urls", "acurls": "advertise-client-urls",
		"clienttlsinfo": fileKeys{"crlfile": "client-crl-file", "allowedcn": "client-cert-allowed-cn", "allowedhostname": "client-cert-allowed-hostname"},
		"peertlsinfo": fileKeys{
			"crlfile": "peer-crl-file", "allowedcn": "peer-cert-allowed-cn", "allowedhostname": "peer-cert-allowed-hostname",
			"skipclientsanverify": "peer-skip-client-san-verification",
		},
	}
	for _, spec := range p.known {
		if key := spec.tag.Get("key"); key != "" {
			if keys[spec.block] == nil {
				keys[spec.block] = fileKeys{}
			}
			keys[spec.block].(fileKeys)[key] = spec.name
		}
	}
	return keys
}

// A rank decides between different keys for one setting. The highest is the key that etcd obeys.
type rank int

const (
	byFieldName rank = iota // ListenPeerUrls
	byFlagName              // peer-cert-file
	inBlock                 // cert-file in peer-transport-security
)

// fileEntry is a key of the file that gives a flag a value.
type fileEntry struct {
	spec       flagSpec
	key, value *yaml.Node
	rank       rank
}

// winsOver reports whether e counts instead of an earlier entry for the same setting. Of keys that
// differ only in case, etcd takes the last in the order of their bytes.
func (e fileEntry) winsOver(earlier fileEntry) bool {
	spelling := 0
	if strings.EqualFold(e.key.Value, earlier.key.Value) {
		spelling = strings.Compare(e.key.Value, earlier.key.Value)
	}
	return cmp.Or(cmp.Compare(e.rank, earlier.rank), spelling) >= 0
}

// collectTop gathers the entries of the whole file.
func (f *configFile) collectTop(root *yaml.Node) {
	keys := f.parser.fileKeys()
	for _, pair := range f.distinct(root) {
		key, value := pair[0], pair[1]
		name := strings.ToLower(key.Value)
		if target := keys[name]; target != nil {
			f.collect(target, key, value, byFieldName)
			continue
		}
		switch spec, ok := f.parser.lookupOrAccept(name); {
		case !ok:
			f.unknownKey("", key, value, append(f.parser.names(""), keys.names()...))
		case !spec.inFile():
			f.warnf(key, "%s has no effect in a file", name)
		case key.Value == "CORS" && value.Kind == yaml.MappingNode: // the field without a tag, to which etcd adds "*"
			f.warnf(key, "CORS has no effect as a block; write cors: ORIGIN,ORIGIN")
		default:
			f.add(fileEntry{spec, key, value, byFlagName})
		}
	}
}

// collect gathers a key that stands for target, a value of fileKeys.
func (f *configFile) collect(target any, key, value *yaml.Node, r rank) {
	keys, isBlock := target.(fileKeys)
	switch {
	case !isBlock:
		spec, _ := f.parser.lookupOrAccept(target.(string))
		f.add(fileEntry{spec, key, value, r})
	case value.Kind == yaml.MappingNode:
		for _, pair := range f.distinct(value) {
			// etcd's sample of 3.3 has peer-client-cert-auth in the block of peers.
			if target := keys[strings.TrimPrefix(strings.ToLower(pair[0].Value), "peer-")]; target != nil {
				f.collect(target, pair[0], pair[1], inBlock)
			} else {
				f.unknownKey(key.Value, pair[0], pair[1], keys.names())
			}
		}
	case !isNull(value):
		f.errorf(value, "%s is a block of settings; write them below it, one a line", key.Value)
	}
}

func (k fileKeys) names() []string { return slices.Sorted(maps.Keys(k)) }

// distinct returns the keys of a mapping with their values. As in etcd, a repeated key replaces the
// earlier key, even a whole block.
func (f *configFile) distinct(mapping *yaml.Node) (pairs [][2]*yaml.Node) {
	for key, value := range entries(mapping) {
		if i := slices.IndexFunc(pairs, func(pair [2]*yaml.Node) bool { return pair[0].Value == key.Value }); i >= 0 {
			f.warnReplaced(pairs[i][0], key)
			pairs = slices.Delete(pairs, i, i+1)
		}
		pairs = append(pairs, [2]*yaml.Node{key, value})
	}
	return pairs
}

// add records an entry, unless it has no value or another entry wins over it. Templates write an
// empty text for "not set", and etcd then uses its default.
func (f *configFile) add(e fileEntry) {
	if isNull(e.value) || e.value.Value == "" && len(e.value.Content) == 0 {
		f.parser.empty[e.spec.setting()] = fmt.Sprintf("%s:%d: %s", f.path, e.key.Line, e.key.Value)
	}
	if isNull(e.value) || e.value.Kind == yaml.ScalarNode && e.value.Value == "" && e.spec.isEtcds() && e.spec.needsText() {
		return
	}
	switch i := slices.IndexFunc(f.entries, func(other fileEntry) bool { return other.spec.setting() == e.spec.setting() }); {
	case i < 0:
		f.entries = append(f.entries, e)
	case e.winsOver(f.entries[i]):
		f.warnReplaced(f.entries[i].key, e.key)
		f.entries[i] = e
	default:
		f.warnReplaced(e.key, f.entries[i].key)
	}
}

func (f *configFile) warnReplaced(key, by *yaml.Node) {
	f.warnf(key, "%q has no effect, because line %d sets it too", key.Value, by.Line)
}
