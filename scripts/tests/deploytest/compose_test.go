//go:build e2e && linux

package deploytest

import (
	"os"
	"runtime"
	"strings"
	"testing"
)

// TestLongComposeUp runs `docker compose up` in a copy of the files that git knows, with no image of
// witan on the machine. Only the image with the compiler is a stand-in.
func TestLongComposeUp(t *testing.T) {
	need(t, "a Docker engine", "docker", "info")
	checkout := t.TempDir()
	run(t, "bash", "-o", "pipefail", "-c", `git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$0"`, checkout)
	d := newDemo(t)
	d.dir = checkout + "/deployments"
	builder := d.project + "-go"
	importGoImage(t, builder)
	t.Cleanup(func() { // the stage that was built on top of it
		if stages := strings.Fields(run(t, "docker", "images", "-q", "-f", "dangling=true", "-f", "label=witan.builder="+builder)); len(stages) > 0 {
			run(t, append([]string{"docker", "rmi", "--force"}, stages...)...)
		}
	})
	d.env = append(d.env, "GO_IMAGE="+builder, "GOPROXY=off")
	t.Log(d.compose(t, "up", "-d"))
	d.verify(t)
	d.inspect(t)
}

func TestE2EDockerfilesAgree(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(repository + "/" + name)
		must(t, err)
		return string(text)
	}
	settings := func(name string) string {
		text := read("deployments/" + name)
		return text[strings.Index(text, "\n# These are defaults"):]
	}
	if source, prebuilt := settings("Dockerfile"), settings("Dockerfile.prebuilt"); source != prebuilt {
		t.Errorf("the images differ:\n%s\n%s", source, prebuilt)
	}
	release := strings.Join(strings.Split(run(t, "go", "list", "-m", "-f", "{{.GoVersion}}"), ".")[:2], ".")
	wantText(t, read("deployments/Dockerfile"), "GO_IMAGE=golang:"+release+"\n")
	wantText(t, read("deployments/docker-compose.yml"), "${GO_IMAGE:-golang:"+release+"}")
	wantText(t, read(".github/workflows/ci.yml"), "golang:"+release+"-", `go-version: "`+release+`"`)
	wantText(t, read(".github/workflows/release.yml"), `go-version: "`+release+`"`)
}

// TestLongComposeSecure runs deployments/secure as docs/containers.md says.
func TestLongComposeSecure(t *testing.T) {
	d := newDemo(t)
	image := "IMAGE=" + d.project + ":latest"
	d.dir, d.env = "deployments/secure", append(d.env, image)
	run(t, "make", "image", image)
	t.Cleanup(func() { d.compose(t, "down", "--volumes") })
	files := t.TempDir()
	run(t, "install", "bin/linux-"+runtime.GOARCH+"/witanctl", files)
	enter, blocks := "cd "+files+"; PATH=$PWD:$PATH\n", codeBlocks(t, "containers.md", "TLS and users under Compose")
	d.shell(t, enter+blocks[0])
	login := trust(t, files, "")
	for i := range d.urls {
		d.urls[i] = strings.Replace(d.urls[i], "http://", login, 1)
	}
	d.verify(t)
	wantClosed(t, d.urls...)

	d.compose(t, "down")
	run(t, "docker", "volume", "rm", d.project+"_witan1")
	d.compose(t, "up", "-d")
	d.verify(t, 0)

	d.shell(t, enter+". ./root.env; witanctl backup backup.wbk\n"+blocks[1])
	d.verify(t, 0, 1, 2)
}
