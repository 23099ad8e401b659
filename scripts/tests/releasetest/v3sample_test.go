package releasetest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// This file is the v3 API's part of the samples. Keys that begin with "_" are not in the answers, so
// tests can write them.

// The leases of the samples.
const (
	longLease    = 7
	emptyLease   = 8
	revokedLease = 9
)

// bytesInJSON matches <text>, which stands for its base64.
var bytesInJSON = regexp.MustCompile(`<[^<>]*>`)

func encode(body string) string {
	return bytesInJSON.ReplaceAllStringFunc(body, func(s string) string {
		return `"` + base64.StdEncoding.EncodeToString([]byte(s[1:len(s)-1])) + `"`
	})
}

// call makes a call of etcd's JSON as root. It must succeed.
func call(t *testing.T, m *procs.Member, path, body string) string {
	t.Helper()
	return succeed(t, m, "POST", "/v3/"+path, encode(body))
}

func calls(t *testing.T, m *procs.Member, list [][2]string) {
	t.Helper()
	for _, c := range list {
		call(t, m, c[0], c[1])
	}
}

// fillV3 stores something of every kind that the v3 API has. v2 has auth enabled by then.
func fillV3(t *testing.T, m *procs.Member) {
	t.Helper()
	binaries.Eventually(t, "the cluster has the v3 API", func() bool {
		status, _ := request(t, m, "root", "POST", "/v3/auth/user/list", "{}")
		return status == http.StatusOK
	})
	calls(t, m, [][2]string{
		{"auth/user/add", `{"name":"root","password":"pw"}`},
		{"auth/role/add", `{"name":"root"}`},
		{"auth/user/grant", `{"user":"root","role":"root"}`},
		{"auth/role/add", `{"name":"app"}`},
		{"auth/role/grant", `{"name":"app","perm":{"permType":"READWRITE","key":<app/>,"range_end":<app0>}}`},
		{"auth/role/grant", `{"name":"app","perm":{"permType":"WRITE","key":<` + "\xff\x00" + `>}}`},
		{"auth/role/grant", `{"name":"app","perm":{"permType":"READ","key":<large>}}`},
		{"auth/role/revoke", `{"role":"app","key":<large>}`},
		{"auth/role/add", `{"name":"former"}`},
		{"auth/user/add", `{"name":"app","password":"old"}`},
		{"auth/user/grant", `{"user":"app","role":"app"}`},
		{"auth/user/grant", `{"user":"app","role":"root"}`},
		{"auth/user/revoke", `{"name":"app","role":"root"}`},
		{"auth/user/add", `{"name":"certified","options":{"no_password":true}}`},
		{"auth/user/grant", `{"user":"certified","role":"former"}`},
		{"auth/user/add", `{"name":"former","password":"pw"}`},
		{"auth/enable", `{}`},
		{"auth/disable", `{}`},
		{"auth/enable", `{}`},
		{"auth/user/changepw", `{"name":"app","password":"pw"}`},
		{"auth/role/delete", `{"role":"former"}`},
	})
	var learner struct{ Member struct{ ID string } }
	must(t, json.Unmarshal([]byte(call(t, m, "cluster/member/add", `{"isLearner":true,"peerURLs":["http://`+freeport.Address(t)+`"]}`)), &learner))
	for range 5 { // so that a snapshot of the meta group has all of the above
		call(t, m, "auth/user/changepw", `{"name":"former","password":"pw"}`)
	}
	call(t, m, "cluster/member/remove", `{"ID":"`+learner.Member.ID+`"}`)
	call(t, m, "auth/user/delete", `{"name":"former"}`)
	fillV3Keys(t, m)
}

// fillV3Keys stores keys and leases of every kind.
func fillV3Keys(t *testing.T, m *procs.Member) {
	t.Helper()
	calls(t, m, [][2]string{
		{"kv/put", `{"key":<app/host>,"value":<db0>}`}, // revision 2
		{"kv/put", `{"key":<app/host>,"value":<db1>}`},
		{"kv/put", `{"key":<gone/a>,"value":<x>}`},
		{"kv/compaction", `{"revision":3}`},
		{"kv/txn", `{"compare":[{"key":<app/host>,"target":"VALUE","value":<db1>}],"success":[{"request_put":{"key":<app/host>,"value":<db2>}},
			{"request_txn":{"compare":[{"key":<gone/>,"range_end":<gone0>,"target":"VERSION","version":0}],"failure":[{"request_put":{"key":<app/empty>}}]}}]}`},
		{"kv/deleterange", `{"key":<gone/>,"range_end":<gone0>}`},
		{"kv/put", `{"key":</app//../x>,"value":<slashes>}`},
		{"kv/put", `{"key":<` + "\xff\x00" + `>,"value":<` + "\xfe\x00\n" + `>}`},
		{"kv/put", `{"key":<app/ключ 鍵?%>,"value":<ü>}`},
		{"kv/put", `{"key":<large>,"value":<` + strings.Repeat("0123456789", 500) + `>}`},

		{"lease/grant", fmt.Sprintf(`{"ID":%d,"TTL":900000000}`, longLease)},
		{"lease/grant", fmt.Sprintf(`{"ID":%d,"TTL":900000000}`, emptyLease)},
		{"lease/grant", fmt.Sprintf(`{"ID":%d,"TTL":900000000}`, revokedLease)},
		{"kv/put", fmt.Sprintf(`{"key":<leased/a>,"value":<1>,"lease":%d}`, longLease)},
		{"kv/put", fmt.Sprintf(`{"key":<leased/b>,"value":<2>,"lease":%d}`, emptyLease)},
		{"kv/put", fmt.Sprintf(`{"key":<leased/b>,"ignore_value":true,"lease":%d}`, longLease)},
		{"kv/put", `{"key":<leased/a>,"value":<3>,"ignore_lease":true}`},
		{"kv/put", fmt.Sprintf(`{"key":<leased/revoked>,"lease":%d}`, revokedLease)},
		{"lease/revoke", fmt.Sprintf(`{"ID":%d}`, revokedLease)},
		{"lock/lock", fmt.Sprintf(`{"name":<lock>,"lease":%d}`, longLease)},
	})
	expectRenewal(t, m, longLease)
	succeed(t, m, "PUT", "/v3/keys/leased/expired?ttl=1", "x")
	binaries.Eventually(t, "a lease has expired", func() bool {
		status, _ := request(t, m, "root", "GET", "/v3/keys/leased/expired", "")
		return status == http.StatusNotFound
	})
}

func expectRenewal(t *testing.T, m *procs.Member, lease int) {
	t.Helper()
	if answer := call(t, m, "lease/keepalive", fmt.Sprintf(`{"ID":%d}`, lease)); !strings.Contains(answer, `"TTL":"900000000"`) {
		t.Fatalf("%s does not renew the lease %d: %s", m.Name, lease, answer)
	}
}

var (
	responseHeader = regexp.MustCompile(`"header":\{[^}]*\},?`)
	leaseTTL       = regexp.MustCompile(`"TTL":"(899\d{6}|9000\d{5})"`)
	longBytes      = regexp.MustCompile(`"[\w+/=]{1000,}"`)
	v3Stamps       = regexp.MustCompile(`,"(create_revision|mod_revision|version|grantedTTL)":"\d+"`)
)

// askV3 returns one line for a call and its answer, without what depends on the time or the member.
func askV3(t *testing.T, m *procs.Member, user, path, body string) string {
	t.Helper()
	status, answer := request(t, m, user, "POST", "/v3/"+path, encode(body))
	answer = leaseTTL.ReplaceAllString(responseHeader.ReplaceAllString(answer, ""), `"TTL":…`)
	return fmt.Sprintf("%s %s %q: %d %s\n", user, path, body, status, strings.TrimSpace(longBytes.ReplaceAllStringFunc(answer, checksum)))
}

// allV3Keys returns the answers that show all keys, and the lease that has some.
func allV3Keys(t *testing.T, m *procs.Member) string {
	t.Helper()
	return askV3(t, m, "root", "kv/range", "{\"key\":<\x00>,\"range_end\":<_>}") +
		askV3(t, m, "root", "kv/range", "{\"key\":<a>,\"range_end\":<\x00>}") +
		askV3(t, m, "root", "lease/timetolive", fmt.Sprintf(`{"ID":%d,"keys":true}`, longLease))
}

// v3Keys returns the answers that show all keys and leases.
func v3Keys(t *testing.T, m *procs.Member) string {
	t.Helper()
	return allV3Keys(t, m) +
		askV3(t, m, "root", "lease/timetolive", fmt.Sprintf(`{"ID":%d,"keys":true}`, emptyLease)) +
		askV3(t, m, "root", "lease/timetolive", fmt.Sprintf(`{"ID":%d}`, revokedLease))
}

// v3Dumped returns the part of the keys and leases that a dump holds.
func v3Dumped(t *testing.T, m *procs.Member) string {
	t.Helper()
	return v3Stamps.ReplaceAllString(allV3Keys(t, m), "")
}

// v3Users returns the answers that show all users and roles, that they are enforced, and the version
// of etcd that the cluster claims.
func v3Users(t *testing.T, m *procs.Member) (lines string) {
	t.Helper()
	for _, q := range [][3]string{
		{"root", "auth/user/list", `{}`}, {"root", "auth/role/list", `{}`}, {"root", "auth/role/get", `{"role":"app"}`},
		{"root", "auth/user/get", `{"name":"app"}`}, {"root", "auth/user/get", `{"name":"certified"}`},
		{"", "kv/range", `{"key":<app/host>}`}, {"app", "kv/range", `{"key":<app/host>}`}, {"app", "kv/range", `{"key":<large>}`},
		{"former", "kv/range", `{"key":<app/host>}`}, {"certified", "kv/range", `{"key":<app/host>}`},
	} {
		lines += askV3(t, m, q[0], q[1], q[2])
	}
	var claimed struct{ Etcdserver string }
	must(t, json.Unmarshal([]byte(succeed(t, m, "GET", "/version", "")), &claimed))
	return lines + "it claims etcd " + claimed.Etcdserver + "\n"
}

// v3Past returns the answers that only a data directory can give: history and the largest value.
func v3Past(t *testing.T, m *procs.Member) (lines string) {
	t.Helper()
	for revision := 2; revision <= 6; revision++ {
		lines += askV3(t, m, "root", "kv/range", fmt.Sprintf(`{"key":<a>,"range_end":<h>,"revision":%d}`, revision))
	}
	return lines + askV3(t, m, "root", "kv/range", `{"key":<leased/>,"range_end":<leased0>,"revision":15}`) +
		askV3(t, m, "root", "maintenance/hashkv", `{"revision":17}`) + askV3(t, m, "root", "kv/range", `{"key":<_huge>}`)
}

// v3Mirror is a witanctl command that copies into the v3 key space, and whose state is in the samples.
type v3Mirror struct {
	file, to string
	source   []string
}

var v3Mirrors = []v3Mirror{
	{"mirror-v3.json", "_copy/", []string{"--api", "3", "app/"}},
	{"mirror-v2-v3.json", "_tree/", []string{"--to-api", "3", "/queue"}},
}

func (f v3Mirror) args(m *procs.Member, state string) []string {
	return slices.Concat([]string{"mirror", "--from", m.Client, "--from-username", "root:pw",
		"--to", m.Client, "--username", "root:pw", "--to-prefix", f.to, "--state-file", state}, f.source)
}
