package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// meddler is a proxy that acts between the batches of a command.
type meddler struct {
	member  *url.URL
	batches atomic.Int32
	hang    atomic.Bool
	reached chan struct{}
	release chan struct{}
}

func (m *meddler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if (r.URL.Path == "/v2/batch" || strings.HasSuffix(r.URL.Path, "/Txn")) && m.batches.Add(-1) == 0 {
		m.reached <- struct{}{}
		<-m.release
	}
	if strings.HasPrefix(r.URL.Path, "/v2/keys") && m.hang.Swap(false) {
		<-r.Context().Done()
		return
	}
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(r.ProtoMajor == 2)
	protocols.SetHTTP1(r.ProtoMajor == 1)
	proxy := httputil.NewSingleHostReverseProxy(m.member)
	proxy.Transport = &http.Transport{Protocols: &protocols}
	proxy.ServeHTTP(w, r)
}

func TestUnfinishedChanges(t *testing.T) { runWithMeddler(t, "unfinished") }

func TestLoadMeetsOtherDeployments(t *testing.T) {
	t.Parallel()
	for _, api := range []string{"2", "3"} {
		t.Run("v"+api, func(t *testing.T) { runWithMeddler(t, "races", "WITANCTL_API="+api) })
	}
}

// runWithMeddler runs a script with more variables, a file keys.yaml with 3,500 keys, and these commands:
//
//	hold N      makes the Nth batch or transaction from now wait
//	held        waits for that batch
//	release     lets it go on
//	holdread    leaves the next request for keys without a response
func runWithMeddler(t *testing.T, script string, variables ...string) {
	t.Parallel()
	member, err := url.Parse(binaries.Start(t, "--event-history", "1000", "--keep-versions", "0").URL)
	if err != nil {
		t.Fatal(err)
	}
	m := &meddler{member: member, reached: make(chan struct{}, 1), release: make(chan struct{})}
	proxy := httptest.NewUnstartedServer(m)
	proxy.Config.Protocols = new(http.Protocols)
	proxy.Config.Protocols.SetHTTP1(true)
	proxy.Config.Protocols.SetUnencryptedHTTP2(true)
	proxy.Start()
	t.Cleanup(func() { close(m.release); proxy.Close() })

	params := scriptParams()
	params.Files = []string{"testdata/" + script + ".txtar"}
	params.Setup = func(env *testscript.Env) error {
		env.Vars = append(env.Vars, testEnv(proxy.URL)...)
		env.Vars = append(env.Vars, variables...)
		env.Setenv("MEMBER", member.String())
		var keys []byte
		for i := range 3500 {
			keys = fmt.Appendf(keys, "k%04d: v\n", i)
		}
		return os.WriteFile(filepath.Join(env.WorkDir, "keys.yaml"), keys, 0o600)
	}
	params.Cmds["hold"] = func(ts *testscript.TestScript, _ bool, args []string) {
		var n int32
		_, err := fmt.Sscan(args[0], &n)
		ts.Check(err)
		m.batches.Store(n)
	}
	params.Cmds["held"] = func(ts *testscript.TestScript, _ bool, _ []string) {
		select {
		case <-m.reached:
		case <-time.After(time.Minute):
			ts.Fatalf("no such batch")
		}
	}
	params.Cmds["release"] = func(*testscript.TestScript, bool, []string) { m.release <- struct{}{} }
	params.Cmds["holdread"] = func(*testscript.TestScript, bool, []string) { m.hang.Store(true) }
	testscript.Run(t, params)
}
