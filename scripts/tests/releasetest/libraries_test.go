package releasetest

import (
	"path/filepath"
	"strings"
	"testing"
)

// Each program follows a directory and a file of settings. Its arguments are the endpoint and the two cache files.
const (
	cacheWithPython = `import sys, witan_kv
with witan_kv.Client(sys.argv[1]) as c:
    c.settings("/shop", cache=sys.argv[2])
    c.settings_file("/shop.json", cache=sys.argv[3])`

	cacheWithNode = `const [, endpoint, directory, file] = process.argv;
const c = new (await import("./openapi/node/src/index.js")).Client({ endpoints: [endpoint] });
await c.settings("/shop", { cache: directory });
await c.settingsFile("/shop.json", { cache: file });
await c.close();`

	cacheWithJava = `import io.github.witan_kv.witan.*;
class Main {
    public static void main(String[] args) {
        try (Client c = Client.builder().endpoints(args[0]).build()) {
            c.settings("/shop", new SettingsOptions().cache(java.nio.file.Path.of(args[1])));
            c.settingsFile("/shop.json", new SettingsOptions().cache(java.nio.file.Path.of(args[2])));
        }
    }
}`
)

// recordLibraryCaches saves the caches of settings that the release's libraries write. TestE2ECachesOfReleases in
// scripts/tests/clienttest opens them.
func recordLibraryCaches(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, 1)
	start(t, m)
	succeed(t, m, "PUT", "/v2/settings/shop", `{"color":"绿","db":{"port":5432}}`)
	succeed(t, m, "PUT", "/v2/keys/shop.json?raw=true", "\ufeff"+`{"color":"绿","db":{"port":5432}}`)

	source, _ := run(t, "../../release-source.sh", r.commit)
	source = strings.TrimSpace(source)
	classes := t.TempDir()
	classPath := "/usr/share/java/gson.jar:" + classes
	save(t, classes+"/Main.java", cacheWithJava)
	run(t, "javac", "-encoding", "UTF-8", "-cp", classPath, "-sourcepath", source+"/openapi/java/src/main/java", "-d", classes, classes+"/Main.java")
	for language, command := range map[string][]string{
		"python": {"PYTHONPATH=openapi/python", "python3", "-B", "-c", cacheWithPython},
		"node":   {"node", "--input-type=module", "-e", cacheWithNode},
		"java":   {"java", "-cp", classPath, "Main"},
	} {
		prefix, err := filepath.Abs(r.file("cache-" + language))
		must(t, err)
		command = append(command, m.Client, prefix+"-directory.json", prefix+"-file.json")
		run(t, "env", append([]string{"-C", source}, command...)...)
	}
}
