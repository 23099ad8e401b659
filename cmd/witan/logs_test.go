package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// logsPage explains every warning and every error of the log to people on call.
const logsPage = "docs/logs.md"

// passesOn lists the files that log variable texts: warnings about settings, and messages of
// libraries. The page explains those as groups.
func passesOn() []string {
	return []string{"cmd/witan/run.go", "cluster/internal/raftlog/logger.go", "httpapi/httpserver/server.go", "store/internal/badgerguard/logger.go"}
}

// TestLogsPage looks up every warning and error in the source on the page, and
// every line of the page in the source.
func TestLogsPage(t *testing.T) {
	explained := explainedLines(t)
	written := make(map[string]bool)
	for _, l := range warnings(t, "../..") {
		if written[l.text] = true; !explained[l.text] {
			t.Errorf("%s: %s does not explain this line yet. Add it to the table it belongs to, for people who read it at night:\n"+
				"| `%s` | what it means | what to do |", l.where, logsPage, l.text)
		}
	}
	if len(written) < 30 {
		t.Errorf("found only %d warnings and errors in the source", len(written))
	}
	for text := range explained {
		if !written[text] {
			t.Errorf("%s explains a line that nothing writes any more; remove it:\n| `%s` | …", logsPage, text)
		}
	}
}

// explainedLines returns the lines in the tables of the page, and those that it lists as explaining themselves.
func explainedLines(t *testing.T) map[string]bool {
	t.Helper()
	page, err := os.ReadFile(filepath.Join("../..", logsPage))
	if err != nil {
		t.Fatal(err)
	}
	explained := make(map[string]bool)
	for _, item := range regexp.MustCompile("(?m)^- `([^`]+)`$").FindAllStringSubmatch(string(page), -1) {
		explained[item[1]] = true
	}
	for row := range strings.Lines(string(page)) {
		text, rest, ok := strings.Cut(strings.TrimPrefix(row, "| `"), "` | ")
		if !ok || !strings.HasPrefix(row, "| `") {
			continue
		}
		if explained[text] {
			t.Errorf("%s explains `%s` twice", logsPage, text)
		}
		explained[text] = true
		if !regexp.MustCompile(`^[^|]*\S[^|]* \| [^|]*\S[^|]* \|\n$`).MatchString(rest) {
			t.Errorf("%s: the row of `%s` must have three cells: the line, what it means, what to do", logsPage, text)
		}
	}
	return explained
}

// warning is a log message of level warn or above. In text, "…" replaces the variable parts.
type warning struct{ text, where string }

// warnings finds the warnings and errors that the product can log.
func warnings(t *testing.T, root string) []warning {
	t.Helper()
	var found []warning
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		name := d.Name()
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{"scripts", "bin", "testdata", "clustertest", ".git"}, name):
			return filepath.SkipDir
		case d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, "_torture.go"):
			return nil
		}
		more, err := warningsOf(root, path)
		found = append(found, more...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func warningsOf(root, path string) ([]warning, error) {
	name, err := filepath.Rel(root, path)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	tree, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var found []warning
	var wrong error
	ast.Inspect(tree, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || !slices.Contains([]string{"Msg", "Msgf"}, method(call)) || len(call.Args) == 0 {
			return true
		}
		where := fmt.Sprintf("%s:%d", name, files.Position(call.Pos()).Line)
		text, literal := textOf(call.Args[0])
		switch level := levelOf(call); {
		case !literal && slices.Contains(passesOn(), name):
		case level == "":
			wrong = fmt.Errorf("%s: the level of this line cannot be seen; write log.Warn()….Msg(…) in one expression", where)
		case slices.Contains([]string{"Trace", "Debug", "Info"}, level):
		case !literal:
			wrong = fmt.Errorf("%s: write the text of this line as a literal, and what varies into fields, so that %s can explain it", where, logsPage)
		default:
			found = append(found, warning{verbs.ReplaceAllString(text, "…"), where})
		}
		return true
	})
	return found, wrong
}

var verbs = regexp.MustCompile(`%[-+# 0]*[0-9.*]*[a-zA-Z]`)

// levelOf returns the method that a chain like log.Warn().Err(err).Msg("…")
// gets its level from, "" if that is not in the chain.
func levelOf(call *ast.CallExpr) string {
	for {
		if slices.Contains([]string{"Trace", "Debug", "Info", "Warn", "Error", "Fatal", "Panic", "WithLevel"}, method(call)) {
			return method(call)
		}
		selector, ok := call.Fun.(*ast.SelectorExpr)
		if !ok {
			return ""
		}
		if call, ok = selector.X.(*ast.CallExpr); !ok {
			return ""
		}
	}
}

// method returns the name of the method or function that is called.
func method(call *ast.CallExpr) string {
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		return selector.Sel.Name
	}
	return ""
}

// textOf returns the value of a string literal or of a concatenation of literals.
func textOf(e ast.Expr) (text string, ok bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil && e.Kind == token.STRING
	case *ast.BinaryExpr:
		left, ok := textOf(e.X)
		right, also := textOf(e.Y)
		return left + right, ok && also
	}
	return "", false
}

func TestWarningsAreFound(t *testing.T) {
	dir := t.TempDir()
	write := func(name, body string) {
		source := "package p\n\nfunc f(log logger, e event) {\n" + body + "\n}\n"
		if err := os.WriteFile(filepath.Join(dir, name), []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("a.go", `log.Warn().Err(err).Msg("one")
	log.Info().Msg("no")
	log.Error().Msgf("two %s and %d"+" three", a, b)
	fmt.Println(err.Error())`)
	write("a_test.go", `log.Warn().Msg("of a test")`)
	want := []warning{{"one", "a.go:4"}, {"two … and … three", "a.go:6"}}
	if got := warnings(t, dir); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for name, body := range map[string]string{"text.go": `log.Warn().Msg(text)`, "level.go": `e.Msg("three")`} {
		write(name, body)
		if found, err := warningsOf(dir, filepath.Join(dir, name)); err == nil {
			t.Errorf("%s is taken: %v", body, found)
		}
	}
}
