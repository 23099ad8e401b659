package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
)

// scope is what is known about the top-level declarations of one package.
type scope struct {
	name      string              // of the package
	tests     []string            // its tests, fuzz targets and examples, and TestMain
	users     map[string][]string // for each identifier, the declarations that mention it
	dependent map[string]bool     // the declarations that can reach testing.Short
}

// analyze reads a package. known has those of its imports that can use package testing.
func analyze(p listed, known map[string]*scope) (*scope, error) {
	s := &scope{name: p.Name, users: map[string][]string{}, dependent: map[string]bool{}}
	var roots []string
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		imports := importsOf(file, p, known)
		declarations(file, func(declared string, node ast.Node) {
			if _, isFunc := node.(*ast.FuncDecl); isFunc && strings.HasSuffix(name, "_test.go") && testName.MatchString(declared) {
				s.tests = append(s.tests, declared)
			}
			if s.noteUses(declared, node, imports) {
				roots = append(roots, declared)
			}
		})
	}
	s.markDependent(roots)
	return s, nil
}

// importsOf returns the known imports of a file, by the names that they have in it.
func importsOf(file *ast.File, p listed, known map[string]*scope) map[string]*scope {
	imports := map[string]*scope{}
	for _, spec := range file.Imports {
		path := strings.Trim(spec.Path.Value, "\"`")
		switch imported := known[cmp.Or(p.ImportMap[path], path)]; {
		case imported == nil:
		case spec.Name != nil:
			imports[spec.Name.Name] = imported
		default:
			imports[imported.name] = imported
		}
	}
	return imports
}

// declarations visits the top-level declarations of a file. A method has the name of its receiver's type.
func declarations(file *ast.File, visit func(name string, node ast.Node)) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			if node.Recv == nil {
				visit(node.Name.Name, node)
			} else {
				visit(firstIdentifier(node.Recv.List[0].Type), node)
			}
		case *ast.TypeSpec:
			visit(node.Name.Name, node)
		case *ast.ValueSpec:
			for _, name := range node.Names {
				visit(name.Name, node)
			}
		}
		return false
	})
}

func firstIdentifier(receiver ast.Expr) string {
	for node := range ast.Preorder(receiver) {
		if id, ok := node.(*ast.Ident); ok {
			return id.Name
		}
	}
	return ""
}

// noteUses records the identifiers in a declaration, and reports whether it uses a dependent name of another package.
func (s *scope) noteUses(declared string, declaration ast.Node, imports map[string]*scope) (dependent bool) {
	selected := map[*ast.Ident]bool{} // the names after dots, which are not this package's
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			selected[node.Sel] = true
			if from, ok := node.X.(*ast.Ident); ok && imports[from.Name] != nil && imports[from.Name].dependent[node.Sel.Name] {
				dependent = true
			}
		case *ast.Ident:
			if !selected[node] && node.Name != "_" {
				s.users[node.Name] = append(s.users[node.Name], declared)
			}
		}
	}
	return dependent
}

// markDependent marks the declarations, and all that mention them.
func (s *scope) markDependent(names []string) {
	for _, name := range names {
		if !s.dependent[name] {
			s.dependent[name] = true
			s.markDependent(s.users[name])
		}
	}
}
