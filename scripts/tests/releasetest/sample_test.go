package releasetest

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// directory is one kind of data directory in the samples.
type directory struct {
	name   string
	groups int
	flags  []string
}

var (
	clean    = directory{"clean", 1, []string{"--snapshot-count", "5"}} // its state is in snapshots
	killed   = directory{"killed", 4, nil}                              // its state is in logs
	restored = directory{"restored", 2, nil}                            // from the backup of clean

	directories = []directory{clean, killed, restored}
)

// deepKey is deeper than new keys may be. Only 0.1.0 could store it.
var deepKey = strings.Repeat("/d", 200)

// fillTree stores v2 keys of every kind.
func fillTree(t *testing.T, r release, m *procs.Member) {
	t.Helper()
	for _, w := range [][3]string{
		{"PUT", "/app/host", "value=db1"},
		{"PUT", "/app/host", "value=db2&prevValue=db1"},
		{"PUT", "/app/empty", "value="},
		{"PUT", "/app/_hidden", "value=h"},
		{"PUT", "/app/dir", "dir=true"},
		{"PUT", "/app/" + url.PathEscape("ключ 鍵?%"), "value=" + url.QueryEscape("ü\n\"\x00<")},
		{"PUT", "/large", "value=" + strings.Repeat("0123456789", 7_000)},
		{"PUT", "/ttl/key", "value=t&ttl=900000000"},
		{"PUT", "/ttl/dir", "dir=true&ttl=900000000"},
		{"POST", "/queue", "value=job1"},
		{"POST", "/queue", "value=job2"},
		{"PUT", "/gone/a/b", "value=x"},
		{"DELETE", "/gone?recursive=true", ""},
	} {
		succeed(t, m, w[0], "/v2/keys"+w[1], w[2])
	}
	request(t, m, "", "PUT", "/v2/keys"+deepKey, "value=deep") // the answers record whether it was stored
	if r.has("witanctl") {
		succeed(t, m, "PUT", "/v2/keys/app/binary", "value=%FF%FE")
		succeed(t, m, "POST", "/v2/batch", `{"ops":[{"op":"set","key":"/app/a","value":"1"},{"op":"delete","key":"/app/empty"}]}`)
	}
}

// fill stores something of every kind that the release has.
func fill(t *testing.T, r release, m *procs.Member) {
	t.Helper()
	fillTree(t, r, m)
	if r.has("users") {
		succeed(t, m, "PUT", "/v2/auth/users/root", `{"user":"root","password":"pw"}`)
		succeed(t, m, "PUT", "/v2/auth/roles/guest", `{"role":"guest","permissions":{"kv":{"read":["/probe"]}}}`)
		succeed(t, m, "PUT", "/v2/auth/roles/app", `{"role":"app","permissions":{"kv":{"read":["/app/*","/large"],"write":["/app/*"]}}}`)
		succeed(t, m, "PUT", "/v2/auth/roles/app", `{"role":"app","revoke":{"kv":{"read":["/large"]}}}`)
		succeed(t, m, "PUT", "/v2/auth/users/app", `{"user":"app","password":"pw","roles":["app"]}`)
		succeed(t, m, "PUT", "/v2/auth/users/former", `{"user":"former","password":"pw","roles":["root"]}`)
		succeed(t, m, "PUT", "/v2/auth/enable", "")
		for range 5 { // so that a snapshot of the meta group has all of the above
			succeed(t, m, "PUT", "/v2/auth/users/former", `{"user":"former","password":"pw"}`)
		}
		succeed(t, m, "DELETE", "/v2/auth/users/former", "")
	}
	if r.has("v3") {
		fillV3(t, m)
	}
	if r.has("uses") {
		fillUses(t, m)
	}
	succeed(t, m, "PUT", "/v2/keys/last", "value=before+the+end")
}

var (
	remainingTTL = regexp.MustCompile(`"ttl":([28]99\d{6}|[39]000\d{5})`)
	currentIndex = regexp.MustCompile(`,"index":\d+`)
	stamps       = regexp.MustCompile(`,"(modifiedIndex|createdIndex|expiration)":[^,}]+`)
)

// ask returns one line for a GET and its answer, without what depends on the time.
func ask(t *testing.T, m *procs.Member, user, target string) string {
	t.Helper()
	status, answer := request(t, m, user, "GET", target, "")
	answer = currentIndex.ReplaceAllString(remainingTTL.ReplaceAllString(answer, `"ttl":…`), "")
	answer = missingPermission.ReplaceAllString(answer, "")
	return fmt.Sprintf("%s GET %.60s: %d %s\n", user, target, status, strings.TrimSpace(answer))
}

// missingPermission is the part of a cause that earlier releases lack.
var missingPermission = regexp.MustCompile(`: the user \w+ is logged in, [^"]*`)

// keys returns the answers that show all keys.
func keys(t *testing.T, r release, m *procs.Member) (lines string) {
	t.Helper()
	for _, target := range []string{"/app?recursive=true&sorted=true", "/app/_hidden", "/ttl?sorted=true", "/queue?sorted=true", "/large", "/last", "/gone", "/?sorted=true"} {
		lines += ask(t, m, "root", "/v2/keys"+target)
	}
	if r.has("witanctl") {
		return lines + ask(t, m, "root", "/v2/keys/app/binary?encoding=base64")
	}
	return lines + ask(t, m, "root", "/v2/keys"+deepKey)
}

// users returns the answers that show all users and roles, and that they are enforced.
func users(t *testing.T, r release, m *procs.Member) (lines string) {
	t.Helper()
	if !r.has("users") {
		return ""
	}
	for _, q := range [][2]string{
		{"", "/v2/auth/enable"}, {"root", "/v2/auth/users"}, {"root", "/v2/auth/roles"},
		{"", "/v2/keys/app/host"}, {"app", "/v2/keys/app/host"}, {"app", "/v2/keys/large"}, {"former", "/v2/keys/last"},
	} {
		lines += ask(t, m, q[0], q[1])
	}
	return lines
}

// past returns the answers that only a data directory can give: members, history and the largest value.
func past(t *testing.T, m *procs.Member) string {
	t.Helper()
	lines := ask(t, m, "root", "/v2/members") + ask(t, m, "root", "/v2/keys/_huge")
	for _, key := range []string{"/app/host", "/gone", "/queue", "/large"} {
		lines += ask(t, m, "root", "/v2/keys"+key+"?wait=true&recursive=true&waitIndex=4")
	}
	return lines
}

// answers returns all that a member of a sample must tell.
func answers(t *testing.T, r release, d directory, m *procs.Member) string {
	t.Helper()
	lines := keys(t, r, m) + users(t, r, m)
	if d.name != restored.name {
		lines += past(t, m)
	}
	if r.has("v3") {
		lines += v3Keys(t, m) + v3Users(t, m)
		if d.name != restored.name {
			lines += v3Past(t, m)
		}
	}
	if r.has("uses") {
		lines += usesKeys(t, m)
	}
	return shorten(lines)
}

var longValue = regexp.MustCompile(`"\d{1000,}"`)

// shorten replaces long values by their checksums.
func shorten(lines string) string { return longValue.ReplaceAllStringFunc(lines, checksum) }

func checksum(value string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(value))) }

// dumped returns the part of the keys that a dump holds.
func dumped(t *testing.T, r release, m *procs.Member) string {
	t.Helper()
	return shorten(stamps.ReplaceAllString(keys(t, r, m), ""))
}

// mirrorArgs is the witanctl command whose state is in the samples. It copies within one cluster.
func mirrorArgs(m *procs.Member, state string) []string {
	return []string{"mirror", "/queue", "--no-sync", "--from", m.Client, "--from-username", "root:pw",
		"--to", m.Client, "--username", "root:pw", "--to-prefix", "/_copy", "--state-file", state}
}
