//go:build e2e

package console_test

import (
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestE2EWithoutAQuorum(t *testing.T) {
	t.Parallel()
	c := binaries.StartCluster(t, 3, "--bcrypt-cost=4")
	send(t, http.MethodPut, c[0].URL+"/v2/auth/users/root", `{"user":"root","password":"pw"}`)
	send(t, http.MethodPut, c[0].URL+"/v2/auth/enable", "")
	p := openPage(t, c[0].URL, "#/cluster")
	p.expectOutage()
	p.expectStatus(http.StatusUnauthorized)
	p.signInAs("root", "pw")
	p.click("Backup")
	c[1].Kill()
	c[2].Kill()
	p.within("#banner").see("No quorum")
	p.click("Download")
	p.see("select the option above")
	p.shot("backup-no-quorum")
	p.click("own copy")
	if _, content := p.download("Download"); len(content) == 0 {
		t.Error("the backup is empty")
	}

	p.open("#/users")
	p.reload()
	p.see("Authentication in v2")
	p.waitFor(`/^(Enabled|Unknown)$/.test(document.querySelector("main .badge").textContent)`)
	p.gone("full access", "Raft Internal Error")
	p.shot("users-no-quorum")
}

func TestE2EKeysStayVisibleWithoutAQuorum(t *testing.T) {
	t.Parallel()
	c := binaries.StartCluster(t, 3, "--max-stale=1s")
	s := valueStore{t, c[0].URL, "v2"}
	s.put("/key", "old")
	p := openPage(t, c[0].URL, "#/cluster")
	p.expectOutage()
	c[1].Kill()
	c[2].Kill()
	poll.Until(t, "the member rejects a plain watch", func() bool {
		resp, err := http.Get(c[0].URL + "/v2/keys/key?wait=true&timeout=1ms")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusServiceUnavailable
	})
	p.open(s.route("/key"))
	p.within("#banner").see("No quorum")
	p.see("old")
	p.shot("keys-no-quorum")

	p.open("#/in-use?list=services")
	p.see("No service is registered")
	if !slices.ContainsFunc(p.requested(), func(r string) bool { return strings.Contains(r, "/v2/services?maxStale=0") }) {
		t.Error("the list of services would fail once its own limit has passed")
	}
}

func TestE2EErrorsAreInPlainWords(t *testing.T) {
	t.Parallel()
	s := valueStore{t, binaries.Start(t).URL, "v3"}
	s.put("key", "old")
	p, panel := s.open("key")
	panel.see("old")
	p.eval(`{
		const real = fetch;
		const refusal = () => Response.json({ message: "etcdserver: mvcc: required revision is a future revision" }, { status: 400 });
		window.fetch = async (url, options) => (url.endsWith("kv/range") ? refusal() : real(url, options));
	}`, nil)
	p.open(s.route("other"))
	panel.see("This revision does not exist yet")
	panel.gone("etcdserver", "mvcc", "Loading")
}

func TestE2EUserCanLeaveAFrozenMember(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t)
	s := valueStore{t, m.URL, "v2"}
	s.put("/key", "old")
	p, panel := s.open("/key")
	p.expectOutage()
	panel.click("Edit")
	panel.fill("Value", "new")
	panel.click("Review and save")
	m.Signal(syscall.SIGSTOP)
	p.within("dialog").click("Save")
	p.confirm("Cancel")
	p.within(".toast").see("may or may not have been applied")
	p.shot("outcome-unknown")
	p.click("Dismiss")
	m.Signal(syscall.SIGCONT)
	if got := panel.value("Value"); got != "new" {
		t.Errorf("the editor holds %q", got)
	}
	panel.click("Discard")
	p.confirm("Discard")
	panel.see("old")

	p.open("#/cluster")
	p.click("Backup")
	m.Signal(syscall.SIGSTOP)
	p.click("Download")
	p.press("Escape")
	p.waitFor(`!document.querySelector("dialog, .toast")`)
	m.Signal(syscall.SIGCONT)
	s.holds("/key", "old") // the save that was left has not gone on to its write
}
