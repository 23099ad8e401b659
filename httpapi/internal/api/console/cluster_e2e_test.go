//go:build e2e

package console_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// clusterPicture is the text alternative of the picture of leaders, in JavaScript.
const clusterPicture = `document.querySelector("svg.leaders").ariaLabel`

func TestE2EClusterOutages(t *testing.T) {
	t.Parallel()
	c := binaries.StartCluster(t, 3)
	p := openPage(t, c[0].URL, "#/cluster")
	p.expectOutage()
	banner := p.within("#banner")
	p.see("Healthy", "Survives the loss of 1 member")
	p.waitFor(`/leads [^.]*v2/.test(` + clusterPicture + `)`)
	p.within(".members").see("leader")
	p.shot("cluster")

	c[2].Kill()
	banner.see("m2 cannot be reached", "connection refused", "The cluster has a quorum")
	p.row(c[2].URL).see("Unreachable")
	p.click("Remove m1")
	p.see("Only 1 can be reached, so the cluster would lose its quorum")
	p.click("Remove")
	p.see("re-configuration failed")
	p.click("Cancel")
	p.shot("cluster-member-lost")

	c[1].Signal(syscall.SIGSTOP)
	banner.see("No quorum", "m0 reaches 1 of 3 voting members, and needs 2", "Unavailable: m1, m2")
	p.see("it has not answered within")
	p.waitFor(clusterPicture + `.includes("Without a leader: v2")`)
	p.shot("cluster-no-quorum")

	c[1].Signal(syscall.SIGCONT)
	c[2].Restart()
	p.see("Healthy")
	banner.gone("quorum")

	c[0].Kill()
	banner.see("No connection")
	p.see("m0 is not responding", "It may be out of date")
	p.row(c[0].URL).see("Not responding")
	p.row(c[1].URL).see("Unknown")
	p.within(".members").gone("Ready", "leader")
	p.gone("Healthy")
	p.shot("cluster-no-connection")
	c[0].Restart()
	p.gone("No connection", "Service unavailable", "It may be out of date")
	p.see("Healthy")
}

// The page is at a gateway, and the new member is started by the very command that the page shows.
func TestE2EClusterMembers(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--groups", "12")
	p := openPage(t, binaries.StartGateway(t, m).URL, "#/cluster")
	p.expectOutage() // a rejection of a change has status 500
	p.expectStatus(http.StatusConflict)
	p.see("Cannot tolerate a failure", "m0 leader this member")
	if p.offers("Remove m0") {
		t.Error("the last voter can be removed")
	}

	const name = "<b>it's new"
	peer := "http://" + binaries.FreeAddr(t)
	p.click("Add member")
	p.fill("Name", "m0")
	p.fill("Peer URL", m.PeerURL)
	p.fill("Client URL", "http://"+binaries.FreeAddr(t))
	p.click("Add member")
	p.see("Enter a unique name")
	p.fill("Name", name)
	p.click("Add member")
	p.see("peerURL exists")
	p.fill("Peer URL", peer)
	if got := p.copied("Copy as curl"); !strings.Contains(got, `/v2/members -H 'Content-Type: application/json' --data-raw '{"peerURLs":["`+peer+`"]}'`) {
		t.Errorf("copied %s", got)
	}
	p.shot("cluster-add")
	p.click("Add member")
	p.see("Start " + name)
	p.shot("cluster-start")
	start := exec.Command("sh", "-c", "exec "+p.copied("Copy"))
	p.click("Close")
	p.row(peer).see("Not started", "How to start")

	start.Dir, start.Env = t.TempDir(), append(os.Environ(), "PATH="+filepath.Dir(binaries.Binary(t, "witan"))+":"+os.Getenv("PATH"))
	launch.ForTest(t, start)
	p.within(".members").row(name).see("Ready")
	p.waitFor(`document.querySelectorAll("svg.leaders .silent").length === 0`) // it votes in every group
	p.shot("cluster-groups")

	p.click("Remove " + name)
	p.see("That leaves 1 voting member, with a quorum of 1", "If one more member fails, the cluster will lose its quorum")
	p.shot("cluster-remove")
	p.click("Remove")
	p.within(".members").gone(name)
	if list := send(t, "GET", m.URL+"/v2/members", ""); strings.Contains(list, peer) {
		t.Errorf("it is still a member: %s", list)
	}
}

func TestE2EClusterFindingsAndGraphs(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--backup-dir", t.TempDir(), "--peer-auto-tls")
	send(t, "PUT", m.URL+"/v2/keys/services/web/%3Cimg%20src=x%3E", "value=%7Bbroken")
	p := openPage(t, m.URL, "#/cluster")
	p.see("0 reads", "0 writes", "No requests for keys") // although the page polls

	p.retry("writing until the graphs show it", func() error {
		send(t, "PUT", m.URL+"/v2/keys/k", "value=v")
		return p.tryEval(`if (!document.querySelector(".graph .warn .line")) throw new Error("no latency")`, nil)
	})
	p.see("/services/web/<img src=x> is left out", "Every 1d, by m0")

	p.retry("comparing the findings with those of witanctl", func() error {
		out, _ := exec.Command(binaries.Binary(t, "witanctl"), "--endpoints", m.URL, "doctor", "-o", "json").Output() // a problem is exit code 5
		var doctor struct {
			Findings []struct{ Severity, What, Advice string }
		}
		if err := json.Unmarshal(out, &doctor); err != nil {
			return err
		}
		var want, shown []string
		for _, f := range doctor.Findings {
			want = append(want, f.Severity+f.What+f.Advice)
		}
		p.eval(`[...document.querySelectorAll(".findings li")].map((li) => li.textContent)`, &shown)
		if len(want) < 3 || !slices.Equal(shown, want) {
			return fmt.Errorf("the page has %q, and witanctl %q", shown, want)
		}
		return nil
	})
	p.shot("cluster-findings")

	// A restart begins the counters again, which must give neither a peak nor a negative rate.
	var rates []float64
	p.eval(`import("./views/cluster/traffic.js").then(({ Samples }) => {
		const samples = new Samples();
		[["a", 5000], ["a", 5020], ["b", 9000], ["b", 9040], ["c", 2]].forEach(([startTime, reads], i) => samples.add({
			self: "m", time: new Date(2000 * i).toISOString(),
			members: [{ id: "m", figures: { startTime, traffic: { reads, writes: 0, failed: 0, latency: [] } } }],
		}));
		return samples.points.map((point) => point.reads);
	})`, &rates)
	if !slices.Equal(rates, []float64{10, 0, 20, 0}) {
		t.Errorf("reads per second: %v", rates)
	}
}

func TestE2EClusterBackup(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--auth-guest", "none", "--bcrypt-cost", "4")
	send(t, "PUT", m.URL+"/v2/keys/a", "value=1")
	send(t, "PUT", m.URL+"/v2/auth/users/root", `{"user":"root","password":"secret"}`)
	send(t, "PUT", m.URL+"/v2/auth/enable", "")

	// This proxy can end a backup early as if it was complete, as one that speaks HTTP/1.0 does.
	target, _ := url.Parse(m.URL)
	var cut atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(resp *http.Response) error {
		if cut.Load() && resp.Request.URL.Path == "/v2/backup" {
			part, _ := io.ReadAll(io.LimitReader(resp.Body, 1024)) // less is cut off too
			resp.Body.Close()
			resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(part)), -1
			resp.Header.Del("Content-Length")
		}
		return nil
	}
	front := httptest.NewServer(proxy)
	t.Cleanup(front.Close)

	p := openPage(t, front.URL, "#/cluster")
	p.expectStatus(http.StatusUnauthorized)
	p.see("Healthy")
	if p.offers("Backup") || p.offers("Add member") {
		t.Error("a guest is offered what needs root")
	}
	p.click("Sign in")
	p.fill("User", "root")
	p.fill("Password", "secret")
	p.press("Enter")

	cut.Store(true)
	p.click("Backup")
	if got := p.copied("Copy as curl"); got != "curl "+front.URL+"/v2/backup -u root -fsS -o backup.wbk" {
		t.Errorf("copied %s", got)
	}
	p.click("Download")
	p.see("The download was interrupted")
	p.shot("cluster-backup")
	cut.Store(false)
	name, content := p.download("Download")
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(binaries.Binary(t, "witan"), "verify", file).CombinedOutput(); err != nil || !strings.HasSuffix(name, ".wbk") {
		t.Errorf("witan verify %s: %v\n%s", name, err, out)
	}
}

func TestE2EClusterWithArchiveAndTLS(t *testing.T) {
	t.Parallel()
	peer := "https://" + binaries.FreeAddr(t)
	m := binaries.Start(t, "--backup-dir", t.TempDir(), "--backup-continuous", "--peer-auto-tls",
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "m0="+peer)
	p := openPage(t, m.URL, "#/cluster")
	p.within(".figures").see("Archive", "s old Continuous, by m0")
	p.shot("cluster-archive")
	p.click("Add member")
	p.waitFor(`[...document.querySelectorAll("dialog [type=url]")].map((e) => e.placeholder).join() === "https://10.0.0.4:2380,http://10.0.0.4:2379"`)
}
