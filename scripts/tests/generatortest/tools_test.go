//go:build e2e

package generatortest

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

const (
	openAPIGeneratorVersion    = "7.27.0"
	openAPIPythonClientVersion = "0.29.1"
	openAPITypeScriptVersion   = "7.13.0"
	openAPIFetchVersion        = "0.17.0"
	heyAPIVersion              = "0.95.0"
	typeScriptVersion          = "5.9.3"
)

// project is a directory in which a user generates a client and writes a program.
type project struct {
	t   *testing.T
	dir string
	env []string // in addition to the test's own
}

func newProject(t *testing.T) *project {
	return &project{t: t, dir: t.TempDir()}
}

// within returns the same project for a subtest.
func (p *project) within(t *testing.T) *project {
	return &project{t: t, dir: p.dir, env: p.env}
}

// command prepares a shell command. The shell is replaced by the program, so that cancelling ends the program.
func (p *project) command(line string, env ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), "sh", "-c", "exec "+line)
	cmd.Dir = p.dir
	cmd.Env = append(append(os.Environ(), p.env...), env...)
	return cmd
}

// run runs a shell command that must succeed, and returns its standard output.
func (p *project) run(line string, env ...string) string {
	p.t.Helper()
	var stderr strings.Builder
	cmd := p.command(line, env...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s%s", line, err, out, &stderr)
	}
	return string(out)
}

func (p *project) write(name, content string) {
	p.t.Helper()
	path := filepath.Join(p.dir, name)
	must(p.t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(p.t, os.WriteFile(path, []byte(content), 0o600))
}

// addStory copies a file of testdata into the project.
func (p *project) addStory(name string) {
	p.t.Helper()
	p.write(name, read(p.t, filepath.Join("testdata", name)))
}

func (p *project) useOpenAPIGenerator() {
	binaries.Program(p.t, "mvn")
	dir := install(p.t, "openapi-generator", "mvn -B -q dependency:copy -DoutputDirectory=. -Dmdep.stripVersion "+
		"-Dartifact=org.openapitools:openapi-generator-cli:"+openAPIGeneratorVersion)
	p.link(dir, "openapi-generator-cli.jar")
	// These JVMs run for seconds, so optimising costs more than it saves.
	p.env = append(p.env, "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
}

func (p *project) useNodePackages() {
	binaries.Program(p.t, "npm")
	dir := install(p.t, "node", "npm install --prefix . --no-audit --no-fund --ignore-scripts @types/node@18.19.130"+
		" typescript@"+typeScriptVersion+" openapi-typescript@"+openAPITypeScriptVersion+" openapi-fetch@"+openAPIFetchVersion+
		" @hey-api/openapi-ts@"+heyAPIVersion)
	p.link(dir, "node_modules")
}

// usePythonPackages activates a virtual environment in which pip has installed the arguments.
func (p *project) usePythonPackages(arguments string) {
	binaries.Program(p.t, "python3")
	dir := install(p.t, "python", "python3 -m venv .", "bin/pip install --quiet "+arguments)
	p.env = append(p.env, "PATH="+filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))
}

// useCargo keeps the compiled dependencies between runs.
func (p *project) useCargo() {
	binaries.Program(p.t, "cargo")
	p.env = append(p.env, "CARGO_TARGET_DIR="+toolDir(p.t, "cargo"), "CARGO_PROFILE_DEV_DEBUG=false", "CARGO_INCREMENTAL=0")
}

func (p *project) link(dir, name string) {
	must(p.t, os.Symlink(filepath.Join(dir, name), filepath.Join(p.dir, name)))
}

// install runs the commands in a directory below bin/tools, unless an earlier run has, and returns the directory.
// Its name depends on the commands, so that a new version is installed afresh.
func install(t *testing.T, name string, commands ...string) string {
	t.Helper()
	digest := sha256.Sum256([]byte(strings.Join(commands, "\n")))
	tool := project{t: t, dir: toolDir(t, fmt.Sprintf("%s-%x", name, digest[:4]))}
	if _, err := os.Stat(filepath.Join(tool.dir, "installed")); err == nil {
		return tool.dir
	}
	must(t, os.RemoveAll(tool.dir))
	must(t, os.MkdirAll(tool.dir, 0o750))
	for _, command := range commands {
		tool.run(command)
	}
	tool.write("installed", "")
	return tool.dir
}

func toolDir(t *testing.T, name string) string {
	dir, err := filepath.Abs(repo + "bin/tools/generators/" + name)
	must(t, err)
	return dir
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
