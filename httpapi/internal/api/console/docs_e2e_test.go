//go:build e2e

package console_test

import (
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EAPIDocs(t *testing.T) {
	t.Parallel()
	p := newPage(t, binaries.Start(t).URL)
	p.navigate(p.base + "/docs/#/v3/v3Watch")
	watch := p.within(".opblock.is-open")
	watch.see("this page listens to it for 3 seconds")
	watch.click("Execute")
	p.within(".live-responses-table").see(`"created": true`)

	p.eval(`window.fetch = async () => new Response('{"n":1}\n{"n":2}\n', {headers: {"Content-Type": "application/json"}})`, nil)
	watch.click("Execute")
	p.within(".live-responses-table").see(`{"n":1} {"n":2}`)
	p.gone("can't parse JSON")

	p.navigate(p.base + "/docs/#/keys/setKey")
	p.reload()
	p.within(".opblock.is-open").see("400, 401, 403, 404, 408, 412, 413, 500")
	p.within(".opblock.is-open").click("Execute")
	p.within(".live-responses-table").see(`"action": "set"`)
}
