package config

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/internal/spelling"
)

// criticalNames has patterns as in ignoredGroup. The flags of the TLS blocks are critical too.
const criticalNames = "cluster-key name data-dir groups proxy listen- advertise- initial- discovery discovery-srv discovery-srv-name " +
	"force-new-cluster strict-reconfig-check max-cluster-version auto-compaction- quota-backend-bytes backup- " +
	"auth- unprotected-api host-whitelist cors console audit-log metrics-user dns-user dns-password-file tls- cipher-suites"

// isCritical reports whether the flag decides who has access, or which data the member has and keeps. A member must
// not start with the default of such a flag because of a misspelled key.
func (spec flagSpec) isCritical() bool {
	if key := spec.tag.Get("key"); key != "" {
		return key != "skip-client-san-verification" // its default is the strict choice, and etcd has the key for clients too
	}
	return spec.section != "" && slices.ContainsFunc(strings.Fields(criticalNames), func(pattern string) bool { return matchesPattern(spec.name, pattern) })
}

// unknownKey reports a key that sets nothing: as an error if it is a near miss of a critical flag, and otherwise as a
// warning. block is "" at the top level, and known has the keys that are valid there.
func (f *configFile) unknownKey(block string, key, value *yaml.Node, known []string) {
	if !isFieldOfEtcd(block, key.Value, value) {
		if meant := f.parser.nearMiss(block, key.Value); meant != "" {
			f.errorf(key, "%s is called %q%s", noSetting(block), key.Value, didYouMean(meant))
			return
		}
		f.searchUnknownBlock(key, key, value)
	}
	f.warnf(key, "%s is called %q, so it has no effect%s", noSetting(block), key.Value, didYouMean(spelling.Nearest(key.Value, known)))
}

// searchUnknownBlock reports critical settings below an invented key, such as tls. It skips a block with an anchor,
// which is used elsewhere, or with Compose's prefix x-. Single words such as name are too common to count there,
// unless they complete the name of the block or of the outermost block, as dir does below data.
func (f *configFile) searchUnknownBlock(outermost, name, block *yaml.Node) {
	if block.Kind != yaml.MappingNode || block.Anchor != "" || strings.HasPrefix(name.Value, "x-") {
		return
	}
	for pair := range slices.Chunk(block.Content, 2) {
		meant := cmp.Or(f.parser.nearMiss("", name.Value+"-"+pair[0].Value), f.parser.nearMiss("", outermost.Value+"-"+pair[0].Value),
			f.parser.nearMiss("", pair[0].Value))
		if strings.Contains(meant, "-") && pair[1].Anchor == "" {
			f.errorf(pair[0], "%q has no effect below %q%s", pair[0].Value, name.Value, didYouMean(meant+atTopLevel))
		} else {
			f.searchUnknownBlock(outermost, pair[0], pair[1])
		}
	}
}

const atTopLevel = " at the top level"

func noSetting(block string) string {
	if block == "" {
		return "no setting"
	}
	return "no setting of " + block
}

// isFieldOfEtcd reports whether a key is a field of embed.Config without a JSON tag that only looks like a near miss.
// A program that marshals the struct writes these keys.
func isFieldOfEtcd(block, key string, value *yaml.Node) bool {
	return strings.HasSuffix(strings.ToLower(block), "tlsinfo") ||
		slices.Contains([]string{"ClientAutoTLS", "PeerAutoTLS", "FlagsExplicitlySet"}, key) ||
		key == "HostWhitelist" && (isNull(value) || value.Kind == yaml.MappingNode)
}

// nearMiss returns the critical key or TLS block that an unknown key of block probably stands for, or "".
func (p *parser) nearMiss(block, key string) (meant string) {
	word := strings.TrimPrefix(strings.TrimPrefix(letters(key), "etcd"), "witan")
	least := maxEdits + 1
	try := func(suggestion string, names ...string) {
		for _, name := range names {
			if edits, near := misspells(word, letters(name)); near && edits < least {
				meant, least = suggestion, edits
			}
		}
	}
	critical := slices.DeleteFunc(slices.Clone(p.known), func(spec flagSpec) bool { return !spec.isCritical() })
	where := ""
	if block != "" {
		where = atTopLevel
		for _, spec := range critical { // the block's own keys win a tie
			if key := spec.tag.Get("key"); key != "" && strings.EqualFold(spec.block, block) {
				try(key, spec.likelyNames()...)
			}
		}
	}
	for _, spec := range critical {
		try(spec.name+where, spec.likelyNames()...)
		if spec.block != "" {
			try(spec.block+where, spec.block)
		}
	}
	return meant
}

// likelyNames returns the flag's name, and the names that people guess for it.
func (spec flagSpec) likelyNames() []string {
	names := []string{spec.name}
	if key := spec.tag.Get("key"); key != "" {
		side, _, _ := strings.Cut(spec.block, "-")
		names = append(names, key, side+"-"+key, spec.block+"."+key, strings.TrimPrefix(spec.name, side+"-"))
	}
	for _, name := range slices.Clone(names) {
		if stem, ok := strings.CutSuffix(name, "-dir"); ok {
			names = append(names, stem+"-directory", stem+"-path")
		} else if stem, ok := strings.CutSuffix(name, "-file"); ok && spec.block != "" && strings.Contains(stem, "-") {
			names = append(names, stem, stem+"-path", stem+"-cert", stem+"-cert-file")
		}
	}
	return names
}

const maxEdits = 2

// misspells reports whether word is name or a typo of it, and their edit distance. In a short name only swapped
// letters count, because any other edit may give another word: cores, group.
func misspells(word, name string) (edits int, near bool) {
	if len(word) > len(name)+maxEdits {
		return 0, false
	}
	switch edits = spelling.Distance(word, name); {
	case len(name) >= 12:
		return edits, edits <= maxEdits
	case len(name) >= 7:
		return edits, edits <= 1
	}
	sorted := func(s string) []byte { return slices.Sorted(slices.Values([]byte(s))) }
	return edits, edits <= 1 && slices.Equal(sorted(word), sorted(name))
}

// letters makes data-dir, DATA_DIR and dataDir the same.
func letters(s string) string {
	return strings.ToLower(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), ""))
}
