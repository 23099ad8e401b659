// Notices writes one file with the licenses and notices of all code in witan and witanctl, for the
// archives, packages and images. It fails if a linked module has no license.
// It needs only Go, so that it runs in the first stage of deployments/Dockerfile.
//
// usage, from the root of the repository: go run ./scripts/gen/notices FILE [OS-ARCH...]
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const preface = `The licenses and notices of witan, and of the software that its programs contain.
The modules are unmodified. "go mod download MODULE@VERSION" fetches the source of each.
`

// embedded has the notices of assets that a module embeds without their own license files.
var embedded = map[string]string{
	"github.com/swaggest/swgui": `This module embeds Swagger UI, under the Apache License 2.0, with this notice:

  swagger-ui
  Copyright 2020-2021 SmartBear Software Inc.

The source of Swagger UI is at https://github.com/swagger-api/swagger-ui. The notices of the libraries in its
bundle are in swagger-ui-bundle.js.LICENSE.txt of the npm package swagger-ui-dist.
`,
}

var (
	licenseName = regexp.MustCompile(`(?i)licen[sc]e|^copying`)
	noticeName  = regexp.MustCompile(`(?i)^(notice|patents|copyright)`)
)

// goPackage is a package in the output of go list.
type goPackage struct {
	Dir    string
	Module module // empty in the standard library
}

type module struct{ Path, Version, Dir string }

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: notices FILE [OS-ARCH...]")
		os.Exit(2)
	}
	if err := write(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "notices:", err)
		os.Exit(1)
	}
}

func write(file string, platforms []string) error {
	if len(platforms) == 0 {
		platforms = []string{runtime.GOOS + "-" + runtime.GOARCH}
	}
	dirs := map[module][]string{}
	for _, platform := range platforms {
		packages, err := linkedPackages(platform)
		if err != nil {
			return err
		}
		for _, p := range packages {
			if p.Module.Path != "" {
				dirs[p.Module] = append(dirs[p.Module], p.Dir)
			}
			// Distributions move Go's license out of GOROOT. This module has the same files.
			if p.Module.Path == "golang.org/x/sys" {
				dirs[module{"Go's runtime and standard library", runtime.Version(), p.Module.Dir}] = nil
			}
		}
	}
	text := bytes.NewBufferString(preface)
	for _, m := range slices.SortedFunc(maps.Keys(dirs), func(a, b module) int { return strings.Compare(a.Path, b.Path) }) {
		if err := appendModule(text, m, dirs[m]); err != nil {
			return err
		}
	}
	return os.WriteFile(file, text.Bytes(), 0o644)
}

func linkedPackages(platform string) (packages []goPackage, err error) {
	goos, goarch, _ := strings.Cut(platform, "-")
	cmd := exec.Command("go", "list", "-pgo=off", "-deps", "-json=Dir,Module", "./cmd/witanctl")
	if goos != "windows" { // the server does not run there
		cmd.Args = append(cmd.Args, "./cmd/witan")
	}
	cmd.Env, cmd.Stderr = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list for %s: %w", platform, err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// appendModule appends the legal files in the directories of the linked packages and in their parents,
// because code that a module has taken from elsewhere keeps its license in a subdirectory.
func appendModule(text *bytes.Buffer, m module, packageDirs []string) error {
	dirs := map[string]bool{m.Dir: true}
	for _, dir := range packageDirs {
		for ; !dirs[dir]; dir = filepath.Dir(dir) {
			dirs[dir] = true
		}
	}
	fmt.Fprintf(text, "\n======== %s\n%s", strings.TrimSpace(m.Path+" "+m.Version), embedded[m.Path])
	licensed := false
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			isLicense, file := licenseName.MatchString(entry.Name()), filepath.Join(dir, entry.Name())
			if entry.IsDir() || !isLicense && !noticeName.MatchString(entry.Name()) || slices.Contains([]string{".go", ".sh"}, filepath.Ext(file)) {
				continue
			}
			content, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			fmt.Fprintf(text, "\n-------- %s\n\n%s\n", file[len(m.Dir)+1:], content)
			licensed = licensed || isLicense
		}
	}
	if !licensed {
		return fmt.Errorf("the module %s has no license file in %s", m.Path, m.Dir)
	}
	return nil
}
