// Command shortened prints the arguments of go test that select the tests whose work depends on -short. make test has
// run all other tests in full, so make test-whole need not repeat them.
//
// A test is selected if it can reach testing.Short by following names, also through other packages. A type counts as
// one declaration with its methods, which covers calls through interfaces without a type check. So the selection can
// have a test too many, but never one too few.
//
// With -whole, all tests of some packages are selected, because make test has left them out.
//
//	go test $(go run ./scripts/gen/shortened ./store/...)
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

func main() {
	whole := flag.String("whole", "", "import paths of the packages whose tests are all selected, separated by white space")
	flag.Parse()
	args, err := arguments(".", flag.Args(), strings.Fields(*whole))
	if err != nil {
		fmt.Fprintln(os.Stderr, "shortened:", err)
		os.Exit(1)
	}
	fmt.Println(strings.Join(args, " "))
}

// listed is a package as go list -test describes it. The variant of a package that has its test files has an import
// path such as "p [p.test]", and so has its external test package.
type listed struct {
	ImportPath, Name, Dir, ForTest string
	GoFiles, Deps                  []string
	ImportMap                      map[string]string
	Standard                       bool
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// arguments returns -run and the packages, in the order of the patterns, so that the caller can put slow ones first.
func arguments(dir string, patterns, whole []string) ([]string, error) {
	all, err := list(dir, append([]string{"-deps", "-test"}, patterns...))
	if err != nil {
		return nil, err
	}
	selected, err := selectTests(all, whole)
	if err != nil {
		return nil, err
	}
	wanted, err := list(dir, patterns)
	if err != nil {
		return nil, err
	}
	var tests, packages []string
	for _, p := range wanted {
		if names := selected[p.ImportPath]; len(names) > 0 {
			tests = append(tests, names...)
			packages = append(packages, p.ImportPath)
		}
	}
	if len(tests) == 0 {
		return nil, errors.New("no test of these packages depends on -short; use make test")
	}
	slices.Sort(tests)
	return append([]string{"-run", "^(" + strings.Join(slices.Compact(tests), "|") + ")$"}, packages...), nil
}

// selectTests returns, by package, the tests that depend on -short or belong to a package in whole.
// In all, each package follows its imports.
func selectTests(all []listed, whole []string) (map[string][]string, error) {
	known := map[string]*scope{"testing": {name: "testing", dependent: map[string]bool{"Short": true}}}
	every, selected := map[string][]string{}, map[string][]string{}
	for _, p := range all {
		isGeneratedMain := strings.HasSuffix(p.ImportPath, ".test")
		isProduct := p.ForTest == "" && !slices.Contains(p.Deps, "testing")
		if p.Standard || isGeneratedMain || isProduct {
			continue
		}
		s, err := analyze(p, known)
		if err != nil {
			return nil, err
		}
		known[p.ImportPath] = s
		for _, name := range s.tests {
			every[p.ForTest] = append(every[p.ForTest], name)
			if s.dependent[name] || slices.Contains(whole, p.ForTest) {
				selected[p.ForTest] = append(selected[p.ForTest], name)
			}
		}
	}
	for path, names := range selected {
		if slices.Contains(names, "TestMain") {
			selected[path] = every[path]
		}
	}
	return selected, nil
}

func list(dir string, args []string) ([]listed, error) {
	cmd := exec.Command("go", append([]string{"list", "-json=ImportPath,Name,Dir,ForTest,GoFiles,Deps,ImportMap,Standard"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var packages []listed
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p listed
		if err := dec.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}
