//go:build e2e

package console_test

import (
	"strings"
	"testing"
)

func TestE2ESecretsWaitToBeAsked(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		const key, secret = "/app/db_password", "hunter"
		p := openPage(t, s.url, "#/feed?api="+s.api)
		hidden := func(texts ...string) {
			t.Helper()
			p.see(texts...)
			if got := p.text(); strings.Contains(got, secret) {
				t.Fatalf("the secret is shown: %s", got)
			}
		}
		p.see("No changes yet")
		s.put(key, secret+"1")
		s.put(key, secret+"2")
		s.put("/app/url", "postgres://app:"+secret+"@db/app")
		s.put("/app/color", "blue")
		hidden("blue")
		p.open("#/keys?dir=/app/&api=" + s.api)
		hidden("Values", "blue")
		p.open(s.route(key))
		hidden("looks like a secret")
		p.shot("secret")
		p.click("Show the value")
		p.see(secret + "2")
		p.click("Hide the value")
		p.within(".value-panel").click("History")
		hidden("compared with")
		p.click("Delete key")
		hidden("Current value")
		p.confirm("Cancel")
		p.click("Show the value")
		p.see(secret+"1", secret+"2")
	})
}
