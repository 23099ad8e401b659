package access

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
)

// FuzzAuthHeader checks that only the right user and password authenticate.
func FuzzAuthHeader(f *testing.F) {
	for _, seed := range []string{"root:pw", "root:", ":pw", "root:pw\x00", "root:pw\x00pw", "root:pw:x", "ROOT:pw"} {
		f.Add("Basic " + base64.StdEncoding.EncodeToString([]byte(seed)))
	}
	f.Add("bASIC cm9vdDpwdw==")
	f.Add("Bearer cm9vdDpwdw==")
	f.Add("")
	hash, err := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	if err != nil {
		f.Fatal(err)
	}
	table := &v2auth.Table{Enabled: true, Users: map[string]v2auth.User{"root": {Hash: string(hash)}}}
	f.Fuzz(func(t *testing.T, header string) {
		g := New(Config{Passwords: password.NewChecker(bcrypt.MinCost)}) // a new one does not throttle
		who, err := g.authenticate(&http.Request{Header: http.Header{"Authorization": {header}}}, table)
		scheme, encoded, _ := strings.Cut(header, " ")
		decoded, bad := base64.StdEncoding.DecodeString(encoded)
		right := len(scheme) == len("basic") && strings.EqualFold(scheme, "basic") && bad == nil && string(decoded) == "root:pw"
		if (who.User != "") != right || (err == nil) != (right || header == "") {
			t.Fatalf("%q gives %q, %v", header, who.User, err)
		}
	})
}

// While v2's keys are locked, DNS and the metrics of services get the zero Grant, which has no tables.
func TestZeroGrantOpensNoKeyOfV3(t *testing.T) {
	if (Grant{}).V3().Reads([]byte("a"), nil) {
		t.Error("it may read")
	}
}
