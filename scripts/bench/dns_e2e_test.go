//go:build e2e

package main

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EDNSWorkloadsRun(t *testing.T) {
	out := runHere(t, "--dns --binary "+binaries.Binary(t, "witan")+" --keys 20 --connections 2 --rounds 1 --duration 20ms --warm-up 0s")
	for _, w := range dnsWorkloads() {
		if !strings.Contains(out, "\n"+w.label) {
			t.Errorf("%s has no row:\n%s", w.name, out)
		}
	}
}
