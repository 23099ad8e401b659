//go:build e2e

package generatortest

import (
	"encoding/json"
	"maps"
	"testing"
)

// storyValue is the value of the keys, the job and the message in every story.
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
follow: 0 one,two
settings: 5432 blue green
service: 10.0.0.5 8080 0 canary,eu
lock: a b+c 409 1 0
fenced: 404 100
election: true host-a
job: ` + storyValue + ` done true
topic: ` + storyValue + `
`

func TestGeneratedClients(t *testing.T) {
	document := servedDocument(t, appDocument)
	for _, g := range generators {
		t.Run(g.name, func(t *testing.T) {
			p := g.generate(t, g.command(t), appDocument, document)
			g.compile(p)
			story := g.story(p)
			for name, start := range map[string]func(*testing.T) site{"plain": plainSite, "secure": secureSite, "later": laterSite} {
				t.Run(name, func(t *testing.T) {
					s := start(t)
					if got := p.within(t).run("timeout 5m "+story, s.env()...); got != transcript {
						t.Errorf("got\n%swant\n%s", got, transcript)
					}
					checkStoredKeys(t, s)
				})
			}
		})
	}
}

// checkStoredKeys finds a client that encodes a value in the same wrong way when it writes and when it reads.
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
}
