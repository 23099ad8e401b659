//go:build e2e

package generatortest

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// syntax tells how to find the declarations in the generated code of one language. Generated code is regular enough
// that patterns suffice.
type syntax struct {
	files       *regexp.Regexp
	ignored     *regexp.Regexp // documentation, constraints and private lists, which no caller's code depends on
	declaration *regexp.Regexp // a line that declares a type, a function, a parameter, a field or a constant
}

var (
	javaSyntax = syntax{
		files:       regexp.MustCompile(`^src/main/.*/(api|model)/.*\.java$`),
		ignored:     regexp.MustCompile(`(?ms)^\s*/\*.*?\*/`),
		declaration: regexp.MustCompile(`^(public |private |[A-Z0-9_]+\(")`),
	}
	rustSyntax = syntax{
		files:       regexp.MustCompile(`\.rs$`),
		ignored:     regexp.MustCompile(`(?ms)^/\*.*?\*/`),
		declaration: regexp.MustCompile(`^(pub |async fn |[A-Z]\w*(\(.*\))?,$)`),
	}
	pythonSyntax = syntax{
		files:       regexp.MustCompile(`_client/(api|models)/.*\.py$`),
		ignored:     regexp.MustCompile(`(?s:""".*?""")|__properties: .*|Annotated\[|(, | = )Field\(("(\\.|[^"\\])*"|[^")])*\)\]?`),
		declaration: regexp.MustCompile(`^(class |def |async def |\) -> |\w+: |[A-Z][A-Z0-9_]* = )`),
	}
	typeScriptSyntax = syntax{
		files:       regexp.MustCompile(`\.ts$`),
		ignored:     regexp.MustCompile(`(?ms)^\s*/\*.*?\*/|^\s*(get|put|post|delete|options|head|patch|trace)\?: never;`), // and the methods that a path lacks
		declaration: regexp.MustCompile(`^(export |async |(readonly )?("[^"]+"|\w+)\??: )`),
	}

	// pydantic's StrictInt and the like become plain types once a parameter has a constraint.
	plainTypes = strings.NewReplacer("StrictInt", "int", "StrictStr", "str", "StrictFloat", "float")
	separators = regexp.MustCompile(`[(),;{}]| \| `)
)

// signatures lists the declarations of a generated client in their order, with one parameter or field on each line.
func (s syntax) signatures(p *project) string {
	var list strings.Builder
	client := filepath.Join(p.dir, "witan")
	must(p.t, fs.WalkDir(os.DirFS(client), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !s.files.MatchString(name) {
			return err
		}
		code := plainTypes.Replace(s.ignored.ReplaceAllString(read(p.t, filepath.Join(client, name)), ""))
		for line := range strings.Lines(code) {
			line = strings.TrimSpace(line)
			if !s.declaration.MatchString(line) {
				continue
			}
			for _, part := range separators.Split(line, -1) {
				if part = strings.TrimSpace(part); part != "" {
					list.WriteString(name + ": " + part + "\n")
				}
			}
		}
		return nil
	}))
	return list.String()
}

// TestSignaturesKeepTheRelease finds what make spec does not in the full document: a renamed operation, tag or schema,
// a changed format, and reordered parameters or content types. Each of them removes or moves a line of the signatures.
// Added lines are allowed, because a release may add operations, fields and optional parameters.
func TestSignaturesKeepTheRelease(t *testing.T) {
	release := os.Getenv("WITANTEST_RELEASE")
	if release == "" {
		t.Fatal("set WITANTEST_RELEASE to the commit of the last release, as make generators does")
	}
	checkout := project{t: t, dir: repo}
	released := checkout.run("git show " + release + ":openapi/openapi.yaml")
	current := servedDocument(t, fullDocument)
	for _, g := range []generator{java, rust, python, typeScriptFetch, openAPITypeScript, openAPIPythonClient} {
		t.Run(g.name, func(t *testing.T) {
			before := g.syntax.signatures(g.generateFull(t, released))
			if !regexp.MustCompile(`(?i)prev_?exist`).MatchString(before) {
				t.Fatal("the patterns do not find the parameters of setKey")
			}
			added := 0
			for _, hunk := range diff(t, before, g.syntax.signatures(g.generateFull(t, current))) {
				added += strings.Count(hunk, "\n+")
				if strings.Contains(hunk, "\n-") {
					t.Errorf("a released signature has changed: %s", hunk)
				}
			}
			t.Logf("%d released lines, %d added", strings.Count(before, "\n"), added)
		})
	}
}

// diff returns the hunks of a unified diff.
func diff(t *testing.T, before, after string) []string {
	p := newProject(t)
	p.write("before", before)
	p.write("after", after)
	out, err := p.command("diff --minimal --unified before after").Output()
	if exit, exited := errors.AsType[*exec.ExitError](err); !exited || exit.ExitCode() != 1 { // 1 means that they differ
		must(t, err)
	}
	return strings.Split(string(out), "\n@@")[1:]
}
