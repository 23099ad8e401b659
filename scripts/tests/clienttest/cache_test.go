//go:build e2e && linux

package clienttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/drivers"
)

// A program that is upgraded during an outage must start from the cache that a release has written.
func TestE2ECachesOfReleases(t *testing.T) {
	t.Parallel()
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		samples, err := filepath.Glob("../releasetest/testdata/*/cache-" + l.Library + "-*.json")
		if err != nil || len(samples) < 2 {
			t.Fatalf("the samples are %q: %v", samples, err)
		}
		p := connect(t, l, freeport.Address(t))
		for _, sample := range samples {
			text, err := os.ReadFile(sample)
			must(t, err)
			cache := filepath.Join(t.TempDir(), "cache")
			must(t, os.WriteFile(cache, text, 0o600))
			source := args{"key": "/shop", "cache": cache}
			if strings.HasSuffix(sample, "-file.json") {
				source = args{"key": "/shop.json", "file": true, "cache": cache}
			}
			settings := p.do("settings", source).ok()
			settings.setting("str", "color", nil).want("绿")
			settings.setting("int", "db/port", nil).want(5432)
		}
	})
}
