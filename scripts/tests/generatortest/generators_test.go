//go:build e2e

package generatortest

import (
	"path/filepath"
	"strings"
	"testing"
)

// The names under which a member serves its documents.
const (
	appDocument  = "openapi-app.json"
	fullDocument = "openapi.yaml"
)

// generator is a row of the page's table. Its command comes from the page.
type generator struct {
	name    string // of the subtest, and of openapi-generator's target
	title   string // the first cell of the row; empty for a target that has no row
	version string // the second cell
	syntax  syntax

	// prepare provides what the command needs.
	prepare func(p *project)
	// compile compiles the whole generated client.
	compile func(p *project)
	// story builds the story, and returns the command that runs it.
	story func(p *project) string
}

// generators run the story.
var generators = []generator{java, python, typeScriptFetch, golang, openAPITypeScript, heyAPI, openAPIPythonClient}

var (
	java = generator{
		name: "java", title: "openapi-generator, for Java", version: openAPIGeneratorVersion, syntax: javaSyntax,
		prepare: (*project).useOpenAPIGenerator,
		compile: func(p *project) {
			p.run("mvn -B -q -f witan/pom.xml compile dependency:build-classpath -Dmdep.outputFile=classpath")
		},
		story: func(p *project) string {
			classPath := ".:witan/target/classes:" + read(p.t, filepath.Join(p.dir, "witan/classpath"))
			p.addStory("Story.java")
			p.run("javac -encoding UTF-8 -Xlint:all,-path -Werror -cp " + classPath + " Story.java")
			return "java -cp " + classPath + " Story"
		},
	}
	python = generator{
		name: "python", title: "openapi-generator, for Python", version: openAPIGeneratorVersion, syntax: pythonSyntax,
		prepare: (*project).useOpenAPIGenerator,
		compile: compilePython,
		story: func(p *project) string {
			requirements := strings.TrimSpace(read(p.t, filepath.Join(p.dir, "witan/requirements.txt")))
			p.usePythonPackages("'" + strings.ReplaceAll(requirements, "\n", "' '") + "'")
			return pythonStory(p, "story_openapi_generator.py")
		},
	}
	typeScriptFetch = generator{
		name: "typescript-fetch", title: "openapi-generator, for TypeScript", syntax: typeScriptSyntax,
		version: openAPIGeneratorVersion + ", with TypeScript " + typeScriptVersion,
		prepare: func(p *project) {
			p.useOpenAPIGenerator()
			p.useNodePackages()
		},
		compile: func(p *project) { p.run(tsc + "--noEmit witan/index.ts") },
		story:   func(p *project) string { return typeScriptStory(p, "story_typescript_fetch") },
	}
	golang = generator{
		name: "go", title: "openapi-generator, for Go", version: openAPIGeneratorVersion,
		prepare: (*project).useOpenAPIGenerator,
		compile: func(p *project) { p.run("go build -C witan .") },
		story: func(p *project) string {
			p.addStory("story.go")
			p.run("go work init witan")
			p.run("go build story.go")
			return "./story"
		},
	}
	openAPITypeScript = generator{
		name: "openapi-typescript", title: "openapi-typescript, for TypeScript", syntax: typeScriptSyntax,
		version: openAPITypeScriptVersion + ", with openapi-fetch " + openAPIFetchVersion + " and TypeScript " + typeScriptVersion,
		prepare: (*project).useNodePackages,
		compile: func(p *project) { p.run(tsc + "--noEmit witan/schema.d.ts") },
		story:   func(p *project) string { return typeScriptStory(p, "story_openapi_fetch") },
	}
	heyAPI = generator{
		name: "hey-api", title: "@hey-api/openapi-ts, for TypeScript",
		version: heyAPIVersion + ", with TypeScript " + typeScriptVersion,
		prepare: (*project).useNodePackages,
		compile: func(p *project) { p.run(tsc + "--noEmit witan/index.ts") },
		story:   func(p *project) string { return typeScriptStory(p, "story_hey_api") },
	}
	openAPIPythonClient = generator{
		name: "openapi-python-client", title: "openapi-python-client, for Python", version: openAPIPythonClientVersion, syntax: pythonSyntax,
		prepare: func(p *project) { p.usePythonPackages("openapi-python-client==" + openAPIPythonClientVersion) },
		compile: compilePython,
		story:   func(p *project) string { return pythonStory(p, "story_openapi_python_client.py") },
	}

	// rust has no story, because its client sends a space in a path as "+".
	rust = generator{
		name: "rust", syntax: rustSyntax,
		prepare: (*project).useOpenAPIGenerator,
		compile: func(p *project) {
			p.useCargo()
			p.run("cargo check --quiet --manifest-path witan/Cargo.toml")
		},
	}
)

const tsc = "npx tsc --strict --target es2022 --module nodenext --types node "

// generate saves a document under a name, and runs the command. Every command writes below the directory witan.
func (g generator) generate(t *testing.T, command, name, document string) *project {
	p := newProject(t)
	g.prepare(p)
	p.write(name, document)
	p.run(command)
	return p
}

// command returns the page's command for the document for applications.
func (g generator) command(t *testing.T) string {
	if g.title == "" {
		return "java -jar openapi-generator-cli.jar generate -i " + appDocument + " -o witan -g " + g.name
	}
	return pageRow(t, g.title).command
}

// generateFull changes the command as the page says for the full document, and runs it.
func (g generator) generateFull(t *testing.T, document string) *project {
	command := strings.Replace(g.command(t), appDocument, fullDocument, 1) + " " + pageOption(t, g.name)
	return g.generate(t, command, fullDocument, document)
}

func compilePython(p *project) {
	p.run("python3 -m compileall -q witan")
}

func pythonStory(p *project, story string) string {
	p.addStory(story)
	p.env = append(p.env, "PYTHONPATH=witan", "PYTHONUTF8=1")
	return "python3 " + story
}

func typeScriptStory(p *project, story string) string {
	p.addStory(story + ".ts")
	p.run(tsc + "--outDir out " + story + ".ts")
	return "node out/" + story + ".js"
}

func TestFullDocumentCompiles(t *testing.T) {
	document := servedDocument(t, fullDocument)
	for _, g := range append([]generator{rust}, generators...) {
		t.Run(g.name, func(t *testing.T) { g.compile(g.generateFull(t, document)) })
	}
}

func TestRustCompiles(t *testing.T) {
	rust.compile(rust.generate(t, rust.command(t), appDocument, servedDocument(t, appDocument)))
}
