//go:build e2e && linux

package springtest

import (
	"archive/zip"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestExample(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), repository+"scripts/examples/spring.sh")
	cmd.Env = append(os.Environ(), "WITAN_BIN="+filepath.Dir(binaries.Binary(t, "witan")))
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "spring: passed in") {
		t.Fatalf("%v:\n%s", err, out)
	}
}

// The page's table and the metadata for editors list the same properties.
func TestMetadata(t *testing.T) {
	jars, err := filepath.Glob(repository + "bin/spring/install/spring/target/*-starter-*[0-9].jar")
	if err != nil || len(jars) != 1 {
		t.Fatalf("the starter's jars are %q (%v); run make spring", jars, err)
	}
	jar, err := zip.OpenReader(jars[0])
	must(t, err)
	defer jar.Close()
	data, err := fs.ReadFile(jar, "META-INF/spring-configuration-metadata.json")
	must(t, err)
	var metadata struct {
		Properties []struct{ Name, Description string }
	}
	must(t, json.Unmarshal(data, &metadata))

	var described, documented []string
	for _, property := range metadata.Properties {
		if property.Description != "" {
			described = append(described, property.Name)
		}
	}
	row := regexp.MustCompile("(?m)^\\| `(witan\\.[a-z.-]+)` \\|")
	for _, match := range row.FindAllStringSubmatch(read(t, repository+"docs/spring.md"), -1) {
		documented = append(documented, match[1])
	}
	slices.Sort(described)
	slices.Sort(documented)
	if len(described) == 0 || !slices.Equal(described, documented) {
		t.Errorf("the metadata describes %q, but the page has %q", described, documented)
	}
}

// The commands of docs/frameworks.md run an application that lacks the starter.
func TestFrameworksPage(t *testing.T) {
	eachVersion(t, func(t *testing.T, s site) {
		must(t, os.Symlink(s.jar("plain"), s.dir+"/shop.jar"))
		t.Run("variables", s.testVariables)
		t.Run("whole file", s.testWholeFile)
	})
}

func (s site) testVariables(t *testing.T) {
	address := freeport.Address(t)
	must(t, os.WriteFile(s.dir+"/application.yaml", []byte(plainSettings(address, "blue")), 0o600))
	load, serve, _ := strings.Cut(frameworksBlock(t, "-- java -jar shop.jar"), "\n")
	s.run(t, "", load+"\nrm application.yaml") // or Spring would read the file itself

	shop := s.startScript(t, address, "exec "+serve)
	shop.awaitLog(t, "Started Plain")
	shop.want(t, "/color", "blue")
	s.set(t, "/shop/shop/color", "red")
	must(t, poll.For(startLimit, func() error { return shop.check("/color", "red") }))
}

func (s site) testWholeFile(t *testing.T) {
	address := freeport.Address(t)
	s.set(t, shopFile, plainSettings(address, "blue"))
	// The page's service manager is played by this script, which notes each restart.
	must(t, os.WriteFile(s.dir+"/systemctl", []byte("#!/bin/sh\necho \"$*\" >>restarts\n"), 0o700)) //nolint:gosec // it is a program
	commands := strings.Replace(frameworksBlock(t, "config/application.yaml"), "witanctl", "exec witanctl", 1)
	s.startScript(t, "", "PATH=$PWD:$PATH\n"+commands)

	for i, color := range []string{"blue", "red"} {
		s.set(t, shopFile, plainSettings(address, color))
		poll.Until(t, "the template asks for a restart", func() bool {
			restarts, _ := os.ReadFile(s.dir + "/restarts") // it is missing at first
			return strings.Count(string(restarts), "restart shop\n") > i
		})
		shop := s.startScript(t, address, "exec java -jar shop.jar")
		shop.awaitLog(t, "Started Plain")
		shop.want(t, "/color", color)
		shop.Kill()
	}
}

func plainSettings(address, color string) string {
	host, port, _ := strings.Cut(address, ":")
	return "server: {address: " + host + ", port: " + port + "}\nshop: {color: " + color + "}\n"
}

func frameworksBlock(t *testing.T, marker string) string {
	t.Helper()
	for _, block := range blocks(t, "docs/frameworks.md", "sh") {
		if strings.Contains(block, marker) {
			return block
		}
	}
	t.Fatalf("the page has no commands with %q", marker)
	return ""
}

// startScript ends the script with SIGTERM, so that witanctl stops the JVM that it has started.
func (s site) startScript(t *testing.T, address, script string) *app {
	t.Helper()
	cmd := s.shell(t, script)
	cmd.Env = append(cmd.Env, "JAVA_TOOL_OPTIONS="+quickJVM)
	a := &app{launch.ForTest(t, cmd), address}
	t.Cleanup(func() {
		if !a.Exited() {
			a.Stop(t, syscall.SIGTERM)
		}
	})
	return a
}
