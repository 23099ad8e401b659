package cli

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// passwordChecker lets a user with its password use keys, and anybody list the members. Both refusals have the same words.
type passwordChecker struct {
	password string
	guesses  int
}

func (p *passwordChecker) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if req.URL.Path == "/v2/members" {
		return w.Result(), nil
	}
	w.Header().Set("X-Etcd-Index", "1")
	_, password, _ := req.BasicAuth()
	if password != p.password {
		p.guesses++
	}
	if password != p.password || req.URL.Path == "/v2/services" {
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = w.WriteString(`{"errorCode":110,"message":"denied","cause":"Insufficient credentials"}`)
	}
	return w.Result(), nil
}

func TestPasswordFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "password")
	write := func(password string) {
		if err := os.WriteFile(name, []byte(password), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		member := &passwordChecker{password: "first"}
		file := &passwordFile{app: &App{Stderr: io.Discard, keepsRunning: true}, name: name, password: "typo"}
		c, err := client.New(client.Config{Username: "vm", Transport: passwordTransport{member, file}})
		if err != nil {
			t.Fatal(err)
		}
		call := func(path string) error { return c.Call(t.Context(), http.MethodPut, path, "body", nil) }
		expect := func(what string, ok bool) {
			t.Helper()
			if !ok {
				t.Fatalf("not true: %s", what)
			}
		}
		expect("the members need no login", call("/v2/members") == nil)
		expect("a refusal at the start is final", IsLoginRefused(call("/v2/keys/a")))
		write("first\n")
		expect("a changed file is used at once", call("/v2/keys/a") == nil)
		expect("a missing permission is final", errors.Is(call("/v2/services"), client.ErrUnauthorized))
		expect("it holds up no other request", call("/v2/keys/a") == nil)

		member.password, member.guesses = "second", 0
		for range 50 {
			err := call("/v2/keys/a")
			expect("a later refusal is temporary", client.IsTemporary(err) && !errors.Is(err, client.ErrOutcomeUnknown))
			expect("it names the file", strings.Contains(err.Error(), "the password in "+name+" is refused"))
			expect("it claims no response", !errors.As(err, new(*client.Error)))
			time.Sleep(RefusalInterval / 10)
		}
		expect("it guesses once to confirm the refusal, and once in each interval", member.guesses == 1+5)
		write("second")
		expect("the new password ends it", call("/v2/keys/a") == nil)
	})
}
