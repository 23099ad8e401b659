package releasetest

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The rollback in the samples restores so many keys that it takes several batches.
const rollbackKeys = 2500

// forgetful makes a member whose history cannot finish that rollback.
var forgetful = []string{"--event-history", "1000", "--keep-versions", "0"}

// workstation runs witanctl with a home of its own. A cache and a journal name their endpoint, so the member
// has the same name in every run, behind an HTTP proxy.
type workstation struct {
	witanctl, home, proxy string
	batches               atomic.Int32 // how many more the proxy lets through
}

func newWorkstation(t *testing.T, witanctl string, m *procs.Member) *workstation {
	t.Helper()
	member, err := url.Parse(m.Client)
	must(t, err)
	w, forward := &workstation{witanctl: witanctl, home: t.TempDir()}, httputil.NewSingleHostReverseProxy(member)
	w.batches.Store(math.MaxInt32)
	proxy := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if !m.Running() || r.URL.Path == "/v2/batch" && w.batches.Add(-1) < 0 {
			out.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		forward.ServeHTTP(out, r)
	}))
	t.Cleanup(proxy.Close)
	w.proxy = proxy.URL
	return w
}

// shell runs a script in the home directory, and returns its standard output.
func (w *workstation) shell(t *testing.T, script string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Stderr = w.home, &stderr
	cmd.Env = []string{
		"PATH=" + filepath.Dir(w.witanctl) + ":" + os.Getenv("PATH"), "HOME=" + w.home, "HTTP_PROXY=" + w.proxy,
		"WITANCTL_ENDPOINTS=http://sample.invalid:2379", "WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m",
	}
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", script, err, out, &stderr)
	}
	return string(out)
}

// recordClientFiles saves a home with the cache of env and the journal of an unfinished rollback, and their member.
func recordClientFiles(t *testing.T, r release, bin string) {
	t.Helper()
	m := newMember(t, filepath.Join(bin, "witan"), 1, forgetful...)
	start(t, m)
	w := newWorkstation(t, filepath.Join(bin, "witanctl"), m)
	w.shell(t, fmt.Sprintf(`seq %d | sed 's/.*/k&: v&/' >keys.yaml; witanctl load -q keys.yaml /big`, rollbackKeys))
	save(t, r.file("rollback.txt"), checksum(w.shell(t, "witanctl tree /big")))
	succeed(t, m, "PUT", "/v2/keys/app/db/host", "value=db1")
	succeed(t, m, "PUT", "/v2/keys/app/text", "value="+url.QueryEscape("ü\n'$HOME\xff"))
	save(t, r.file("env.txt"), w.shell(t, "witanctl env /app --cache env.cache"))
	succeed(t, m, "DELETE", "/v2/keys/big?recursive=true", "")
	w.batches.Store(2)
	w.shell(t, "! "+rollback+" --total-timeout 10s")
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("rollback.tar.zst"))
	pack(t, w.home, r.file("home.tar.zst"))
}

// rollback names an index between the load and the delete. A new cluster begins at index 3.
var rollback = fmt.Sprint("witanctl rollback -q /big ", 3+rollbackKeys+2)

func unpackWorkstation(t *testing.T, r release) (*workstation, *procs.Member) {
	t.Helper()
	m := newMember(t, binaries.Binary(t, "witan"), 1, forgetful...)
	w := newWorkstation(t, binaries.Binary(t, "witanctl"), m)
	unpack(t, r.file("home.tar.zst"), w.home)
	w.shell(t, "chmod -R go= .") // unpack keeps no modes
	return w, m
}

func TestEnvCache(t *testing.T) {
	eachRelease(t, "lasting", func(t *testing.T, r release) {
		w, _ := unpackWorkstation(t, r) // the member stays down
		expect(t, r.file("env.txt"), w.shell(t, "witanctl --total-timeout 1s env /app --cache env.cache"))
	})
}

func TestUnfinishedRollback(t *testing.T) {
	eachRelease(t, "lasting", func(t *testing.T, r release) {
		w, m := unpackWorkstation(t, r)
		unpack(t, r.file("rollback.tar.zst"), m.DataDir)
		start(t, m)
		if out := w.shell(t, rollback+" 2>&1"); !strings.Contains(out, "reading it from "+w.home) {
			t.Errorf("the rollback did not need its journal:\n%s", out)
		}
		expect(t, r.file("rollback.txt"), checksum(w.shell(t, "witanctl tree /big")))
		if left := w.shell(t, "find .local -type f"); left != "" {
			t.Errorf("the journal is left:\n%s", left)
		}
	})
}
