//go:build e2e && linux

package clienttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The page's commands run as they are, with stand-ins for the programs that print their environment.
func TestE2EFrameworksPage(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	const file = "{\n  \"Logging\": {\"LogLevel\": {\"Default\": \"Warning\"}}\n}\n"
	s.put(t, "/production/shop/appsettings.json", file)
	page, err := os.ReadFile(repository + "/docs/frameworks.md")
	must(t, err)
	script := `printf 'server:\n  port: 8080\n' >application.yaml
		printf %s "$FILE" >appsettings.json
		printf '#!/bin/sh\nenv\n' | tee java >dotnet
		chmod +x java dotnet
	`
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if !strings.Contains(block[1], "spring.tmpl") { // scripts/tests/springtest runs that one
			script += block[1]
		}
	}
	script = strings.Replace(script, "witanctl template", "witanctl template --once", 1) + "cmp appsettings.json appsettings.Production.json"
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = t.TempDir()
	path := filepath.Dir(binaries.Binary(t, "witanctl")) + ":" + cmd.Dir + ":/usr/bin:/bin"
	cmd.Env = []string{"PATH=" + path, "HOME=" + cmd.Dir, "FILE=" + file, "WITANCTL_ENDPOINTS=" + s.last().Client}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	wantText(t, string(out), "SERVER_PORT=8080\n")
	wantText(t, string(out), "Logging__LogLevel__Default=Warning\n")
}
