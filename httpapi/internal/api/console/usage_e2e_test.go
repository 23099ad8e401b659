//go:build e2e

package console_test

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2ESizes(t *testing.T) {
	inBothAPIs(t, func(t *testing.T, s valueStore) {
		s.put("/app/<b>logs/today", strings.Repeat("x", 30<<10))
		s.put("/app/cache/page", strings.Repeat("x", 10<<10))
		for range 5 {
			s.put("/app/counter", "1")
		}
		p := openPage(t, s.url, "#/usage?dir=/&api="+s.api)
		first := p.within(".usage-sizes tbody tr")
		first.click("app/")
		first.see("<b>logs/ 75% 30 KiB")
		p.shot("usage-sizes")
		p.click("Changes")
		first.click("counter")
		p.within(".value-panel").see("/app/counter")
	})
}

func TestE2ELoad(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--bcrypt-cost=4")
	enableAuthWithAlice(t, m.URL)
	p := openPage(t, m.URL, "#/usage?tab=load")
	p.see("Sign in as root")
	p.eval(`{
		const real = fetch;
		window.fetch = (url, options) => {
			if (url.includes("/traffic")) window.sampling = options.signal;
			return real(url, options);
		};
	}`, nil)
	p.signInAs("root", rootSecret)
	p.retry("waiting for alice's writes", func() error {
		send(t, "PUT", asUser(m.URL, "alice", aliceSecret)+"/v2/keys/app/color", "value=blue")
		return p.ask(nil, "shows", []string{"PUT /v2/keys /app/", "alice 127.0.0.1"}, true)
	})
	p.click("Pause")
	p.waitFor(`sampling.aborted`)
	p.shot("usage-load")
	p.click("Resume")
	p.waitFor(`!sampling.aborted`)
	p.click("Size")
	p.see("in 1 key")
	p.waitFor(`sampling.aborted`)
}
