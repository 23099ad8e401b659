package config

import (
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// A struct tag cannot refer to a constant, so the table repeats these defaults.
func TestDefaultLimitsMatchTheServer(t *testing.T) {
	got := defaults().Limits
	want := got
	want.KeyBytes, want.KeyDepth = store.MaxKeyBytes, store.MaxDepth
	want.HeaderBytes, want.BodyBytes = httpserver.MaxHeaderBytes, httpserver.MaxBodyBytes
	want.HeaderTimeout, want.WriteTimeout, want.IdleTimeout = httpserver.HeaderTimeout, httpserver.WriteTimeout, httpserver.IdleTimeout
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The compiler does not notice a misspelled tag.
func TestTagsAreKnown(t *testing.T) {
	form := regexp.MustCompile(`^((flag|default|validate|help|alias|key|path|variable|refuse):"[^"]+" ?)*$`)
	for _, k := range new(Config).specs() {
		if !form.MatchString(string(k.tag)) {
			t.Errorf("--%s has an unknown or empty tag: %s", k.name, k.tag)
		}
	}
}

func TestAlias(t *testing.T) {
	const alias, name = "ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION=true", "ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION=true"
	for _, variable := range []string{alias, name} {
		if c, warnings := parse(t, nil, []string{variable}); !c.TLS.Peer().SkipAddressCheck || len(warnings) > 0 {
			t.Errorf("%s: got %+v, warnings %q", variable, c.TLS.Peer(), warnings)
		}
	}
}

func TestDefaultsAreValid(t *testing.T) {
	t.Chdir(t.TempDir())
	c, warnings := parse(t, nil, nil)
	if err := c.Validate(); err != nil {
		t.Errorf("validate: %v", err)
	}
	if err := c.ValidateStart(); err != nil {
		t.Errorf("validateStart: %v", err)
	}
	if len(warnings) > 0 {
		t.Errorf("warnings: %q", warnings)
	}
	if want := "default.etcd"; c.DataDir != want {
		t.Errorf("data directory %q, want %q", c.DataDir, want)
	}
	want := []cluster.Peer{{Name: "default", URLs: []string{"http://localhost:2380"}}}
	if diff := cmp.Diff(want, c.Peers); diff != "" {
		t.Errorf("initial cluster (-want +got):\n%s", diff)
	}
}
