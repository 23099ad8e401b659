//go:build e2e

package generatortest

import (
	"path/filepath"
	"strings"
	"testing"
)

// generator is a row of the page's table. Its command comes from the page.
type generator struct {
	name    string // of the subtest
	title   string // the first cell of the row
	version string // the second cell
	syntax  syntax

	// prepare provides what the command needs.
	prepare func(p *project)
	// build compiles the generated client and the story, and returns the command that runs the story.
	build func(p *project) string
}

var (
	java = generator{
		name: "java", title: "openapi-generator, for Java", version: openAPIGeneratorVersion, syntax: javaSyntax,
		prepare: (*project).useOpenAPIGenerator,
		build: func(p *project) string {
			p.run(compileJava + " dependency:build-classpath -Dmdep.outputFile=classpath")
			classPath := ".:witan/target/classes:" + read(p.t, filepath.Join(p.dir, "witan/classpath"))
			p.addStory("Story.java")
			p.run("javac -encoding UTF-8 -Xlint:all,-path -Werror -cp " + classPath + " Story.java")
			return "java -cp " + classPath + " Story"
		},
	}
	rust = generator{
		name: "rust", title: "openapi-generator, for Rust", version: openAPIGeneratorVersion, syntax: rustSyntax,
		prepare: func(p *project) {
			p.useOpenAPIGenerator()
			p.write("rust.yaml", pageFile(p.t, "rust.yaml"))
		},
		build: func(p *project) string {
			p.useCargo()
			for _, name := range []string{"Cargo.toml", "src/connect.rs", "src/main.rs"} {
				p.write(name, pageFile(p.t, name))
			}
			p.addStory("src/bin/story.rs")
			p.run("cargo build --quiet")
			return `"$CARGO_TARGET_DIR/debug/story"`
		},
	}

	generators = []generator{
		java,
		rust,
		{
			name: "python", title: "openapi-generator, for Python", version: openAPIGeneratorVersion, syntax: pythonSyntax,
			prepare: (*project).useOpenAPIGenerator,
			build: func(p *project) string {
				requirements := strings.TrimSpace(read(p.t, filepath.Join(p.dir, "witan/requirements.txt")))
				p.usePythonPackages("'" + strings.ReplaceAll(requirements, "\n", "' '") + "'")
				return buildPython(p, "story_openapi_generator.py")
			},
		},
		{
			name: "typescript-fetch", title: "openapi-generator, for TypeScript", syntax: typeScriptSyntax,
			version: openAPIGeneratorVersion + ", with TypeScript " + typeScriptVersion,
			prepare: (*project).useOpenAPIGenerator,
			build: func(p *project) string {
				p.useNodePackages()
				return buildTypeScript(p, "story_typescript_fetch")
			},
		},
		{
			name: "openapi-typescript", title: "openapi-typescript, for TypeScript", syntax: typeScriptSyntax,
			version: openAPITypeScriptVersion + ", with openapi-fetch " + openAPIFetchVersion + " and TypeScript " + typeScriptVersion,
			prepare: (*project).useNodePackages,
			build:   func(p *project) string { return buildTypeScript(p, "story_openapi_fetch") },
		},
		{
			name: "openapi-python-client", title: "openapi-python-client, for Python", version: openAPIPythonClientVersion, syntax: pythonSyntax,
			prepare: func(p *project) { p.usePythonPackages("openapi-python-client==" + openAPIPythonClientVersion) },
			build:   func(p *project) string { return buildPython(p, "story_openapi_python_client.py") },
		},
	}
)

const compileJava = "mvn -B -q -f witan/pom.xml compile"

// generate runs the page's command on the document. Every command writes below the directory witan.
func (g generator) generate(t *testing.T, document string) *project {
	p := newProject(t)
	g.prepare(p)
	p.write("openapi.yaml", document)
	p.run(pageRow(t, g.title).command)
	return p
}

func buildPython(p *project, story string) string {
	p.addStory(story)
	p.env = append(p.env, "PYTHONPATH=witan", "PYTHONUTF8=1")
	p.run("python3 -m compileall -q witan") // also the modules that the story does not import
	return "python3 " + story
}

func buildTypeScript(p *project, story string) string {
	p.addStory(story + ".ts")
	p.run("npx tsc --strict --target es2022 --module nodenext --types node --outDir out " + story + ".ts")
	return "node out/" + story + ".js"
}

// The page recommends options for Java and Rust, but a user who omits them must still get a client that compiles.
func TestDefaultOptionsCompile(t *testing.T) {
	document := servedDocument(t)
	generate := func(t *testing.T, g generator) *project {
		p := newProject(t)
		p.useOpenAPIGenerator()
		p.write("openapi.yaml", document)
		p.run("java -jar openapi-generator-cli.jar generate -i openapi.yaml -o witan -g " + g.name)
		return p
	}
	t.Run(java.name, func(t *testing.T) {
		generate(t, java).run(compileJava)
	})
	t.Run(rust.name, func(t *testing.T) {
		p := generate(t, rust)
		p.useCargo()
		p.run("cargo build --quiet --manifest-path witan/Cargo.toml")
	})
}
