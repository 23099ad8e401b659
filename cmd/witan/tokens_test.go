package main

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestTokenFlags(t *testing.T) {
	t.Parallel()
	dir, secret := t.TempDir(), filepath.Join(t.TempDir(), "secret")
	flags := []string{"--bcrypt-cost=4", "--auth-token", "jwt,sign-method=HS256,ttl=24h,priv-key=" + secret}
	expectRejection := func(when string) {
		t.Helper()
		p := launchMember(t, dir, flags...)
		p.awaitLog(t, "witan stops")
		p.AwaitExit(t)
		if !strings.Contains(p.Log(), "--auth-token: priv-key "+secret) {
			t.Errorf("%s, the missing secret is not named", when)
		}
	}
	call := func(p *process, path, body string) (response string) {
		t.Helper()
		poll.Until(t, path+" succeeds", func() bool {
			code, text := post(t, p.url+"/v3/auth/"+path, body)
			response = text
			return code == http.StatusOK || strings.Contains(text, "already exists") // an attempt that timed out may have worked
		})
		return response
	}
	expectRejection("on a new member")

	startProcess(t, dir).Stop(t, syscall.SIGTERM)
	p := startProcess(t, dir, flags...) // as after an upgrade
	p.awaitLog(t, "this member cannot issue tokens")
	call(p, "user/add", `{"name":"root","password":"p"}`)
	call(p, "user/grant", `{"user":"root","role":"root"}`)
	poll.Until(t, "a login is told why it fails", func() bool {
		post(t, p.url+"/v3/auth/enable", `{}`) // it is rejected once it has worked
		_, text := post(t, p.url+"/v3/auth/authenticate", `{"name":"root","password":"p"}`)
		return strings.Contains(text, "its --auth-token or --auth-token-ttl is wrong")
	})
	p.Stop(t, syscall.SIGTERM)
	expectRejection("with auth enabled")

	if err := os.WriteFile(secret, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	var login struct{ Token string }
	response := call(startProcess(t, dir, flags...), "authenticate", `{"name":"root","password":"p"}`)
	if err := json.Unmarshal([]byte(response), &login); err != nil || !strings.HasPrefix(login.Token, "eyJ") {
		t.Errorf("this has no JSON Web Token: %s", response)
	}
}
