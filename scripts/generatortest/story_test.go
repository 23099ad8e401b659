//go:build e2e

package generatortest

import (
	"bufio"
	"encoding/json"
	"maps"
	"os"
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// storyValue is the value of the keys and of the job in every story.
const storyValue = "a&b=c+d 100%\n第二行"

// transcript is what every story prints.
const transcript = `get: /app/db/host ` + storyValue + `
get: /app/a b ` + storyValue + `
get: /app/a+b ` + storyValue + `
get: /app/100% ` + storyValue + `
get: /app/%41?# ` + storyValue + `
get: /app/颜色 ` + storyValue + `
list: /app/%41?#,/app/100%,/app/a b,/app/a+b,/app/db,/app/颜色
delete: /app/old +%颜色
missing: 404 100
ttl: true true
exists: 412 105
swap: first second
conflict: 412 101
batch: /batch/a b,/batch/a+b
follow: empty,one,two
members: 1 2 1
settings: 5432 blue blue green
service: 10.0.0.5 8080 10.0.0.5:8080
lock: host-a 409 0
job: ` + storyValue + ` done empty
v3: app/a b+%颜色 ` + storyValue + ` ` + storyValue + `
`

func TestGeneratedClients(t *testing.T) {
	document := servedDocument(t)
	for _, g := range generators {
		t.Run(g.name, func(t *testing.T) {
			p := g.generate(t, document)
			story := g.build(p)
			for name, start := range map[string]func(*testing.T) site{"plain": plainSite, "secure": secureSite, "later": laterSite} {
				t.Run(name, func(t *testing.T) {
					s := start(t)
					if got := p.within(t).run("timeout 5m "+story, s.env()...); got != transcript {
						t.Errorf("got\n%swant\n%s", got, transcript)
					}
					checkStoredKeys(t, s)
				})
			}
			if g.name == rust.name {
				t.Run("example", func(t *testing.T) { testRustExample(p.within(t)) })
			}
		})
	}
}

// checkStoredKeys finds a client that misspells a name in the same way when it writes and when it reads.
func checkStoredKeys(t *testing.T, s site) {
	var v2 struct{ Values map[string]string }
	must(t, json.Unmarshal([]byte(s.curl(t, "/v2/settings/app")), &v2))
	want := map[string]string{}
	for _, name := range []string{"db/host", "a b", "a+b", "100%", "%41?#", "颜色"} {
		want[name] = storyValue
	}
	if !maps.Equal(v2.Values, want) {
		t.Errorf("/app has %q, want %q", v2.Values, want)
	}
	// In a path, the server must read + as itself and not as a space.
	for _, path := range []string{"/v2/keys/batch/a+b?raw=true", "/v2/keys/batch/a%2Bb?raw=true"} {
		if got := s.curl(t, path); got != "plus" {
			t.Errorf("%s is %q", path, got)
		}
	}
	if got := s.curl(t, "/v3/keys/app/a%20b+%25%E9%A2%9C%E8%89%B2"); got != storyValue {
		t.Errorf("the v3 key is %q", got)
	}
}

// testRustExample runs the page's program, which the story's build has compiled, and changes a key as the page does.
func testRustExample(p *project) {
	t := p.t
	s := secureSite(t)
	example := p.command(`timeout 5m "$CARGO_TARGET_DIR/debug/example"`, s.env()...)
	example.Stderr = os.Stderr
	stdout, err := example.StdoutPipe()
	must(t, err)
	must(t, example.Start())
	defer func() {
		_ = example.Process.Signal(os.Interrupt) // timeout passes it on
		_ = example.Wait()
	}()

	lines := bufio.NewScanner(stdout)
	expect := func(want string) {
		t.Helper()
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}
	}
	expect(`created /shop/opening hours`)
	expect(`{"opening hours": "9 to 5"}`)
	p.run(witantest.Binary(t, "witanctl")+" set '/shop/opening hours' closed", s.env()...)
	expect(`{"opening hours": "closed"}`)
}
