package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

var module = map[string]string{
	"go.mod": "module m\ngo 1.27",
	"helper/helper.go": `package help
		import "testing"
		func Long() bool { return short() }
		func short() bool { return testing.Short() }
		func Plain() {}
		type Server[T any] struct{}
		func (*Server[T]) Start() { Long() }
		func New() interface{ Start() } { return new(Server[int]) }`,
	"a/a.go": "package a",
	"a/a_test.go": `package a
		import ("testing"; "m/helper")
		var table = []func() bool{help.Long}
		func Exported() { _ = testing.Short() }
		func TestDirect(*testing.T) { _ = testing.Short() }
		func TestThroughPackage(*testing.T) { help.Long() }
		func TestThroughVariable(*testing.T) { table[0]() }
		func TestThroughInterface(*testing.T) { help.New().Start() }
		func FuzzSeeds(*testing.F) { help.Long() }
		func TestPlain(*testing.T) { help.Plain() }
		func TestFieldOfTheSameName(*testing.T) { var v struct{ *testing.T }; _ = v.T.table }`,
	"a/external_test.go": `package a_test
		import (tt "testing"; "m/a")
		func TestExternal(*tt.T) { a.Exported() }
		func TestRenamedImport(*tt.T) { _ = tt.Short() }`,
	"b/b_test.go": `package b
		import "testing"
		func TestMain(m *testing.M) { _ = testing.Short() }`,
	"b/example_test.go": "package b_test\nfunc Example() {\n// Output:\n}",
	"c/c_test.go":       "package c\nimport \"testing\"\nfunc TestUnrelated(*testing.T) {}",
}

func TestSelection(t *testing.T) {
	dir, files := t.TempDir(), fstest.MapFS{}
	for name, text := range module {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	const inA = "FuzzSeeds|TestDirect|TestExternal|TestRenamedImport|TestThroughInterface|TestThroughPackage|TestThroughVariable"
	for patterns, want := range map[string]string{
		"./a ./c":   "-run ^(" + inA + ")$ m/a",
		"./b":       "-run ^(Example|TestMain)$ m/b",
		"./b ./...": "-run ^(Example|" + strings.Replace(inA, "TestRenamed", "TestMain|TestRenamed", 1) + ")$ m/b m/a",
	} {
		if args, err := arguments(dir, strings.Fields(patterns), nil); err != nil || strings.Join(args, " ") != want {
			t.Errorf("%s: got %q, %v; want %s", patterns, args, err, want)
		}
	}
	if args, err := arguments(dir, []string{"./b", "./c"}, []string{"m/a", "m/c"}); err != nil ||
		strings.Join(args, " ") != "-run ^(Example|TestMain|TestUnrelated)$ m/b m/c" {
		t.Errorf("with whole packages: got %q, %v", args, err)
	}
	for _, pattern := range []string{"./c", "./missing"} {
		if args, err := arguments(dir, []string{pattern}, nil); err == nil {
			t.Errorf("%s: got %q, want an error", pattern, args)
		}
	}
}
