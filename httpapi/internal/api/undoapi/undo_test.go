package undoapi_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func numberedOps(format string, n int) (ops []string) {
	for i := range n {
		ops = append(ops, fmt.Sprintf(format, i))
	}
	return ops
}

func TestUndo(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Address = apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+s.Address)
		s.Write("/stage/flag=on", "/live/host=a", "/live/seen=1")
		before := s.Tree()

		move := s.Write("/live/flag=on", "-/stage/flag")
		moved := s.Tree()
		s.Expect("POST /v2/undo/live?dryRun=true&index="+move, 200, `"outside":["/stage/flag"]`)
		apitest.Expect(t, s.Address, "POST /v2/undo?index="+move, "dryRun=true", 400, "takes no body")
		s.Expect("POST /v2/undo/live?dryRun=true&index="+move, 200, `"complete":false`)
		s.Expect("POST /v2/undo/live?index="+move, 409, `"reason":"moved","keys":["/live/flag"]`)
		s.Expect("POST /v2/undo/live?partial=true&index="+move, 409, "POST /v2/undo?index="+move)
		s.ExpectTree(moved)
		s.Expect("POST /v2/undo/live?deleteAdded=true&index="+move, 200, `"wholeIndex":"`+move+`"`)
		s.Expect("POST /v2/undo?index="+move, 200, `"complete":true,"batches":1`)
		s.Expect("POST /v2/undo/?index="+move, 200, `"changes":[]`)
		s.ExpectTree(before)

		removal := s.Write("-/live")
		s.Write("/live/seen=2")
		s.Expect("POST /v2/undo/live/host?dryRun=true&index="+removal, 200, `"outside":["/live/seen"]`)
		s.Expect("POST /v2/undo/live?index="+removal, 409, "of /live/seen; add skipChanged=true")
		s.Expect("GET /v2/keys/live/host", 404, "")
		s.Expect("POST /v2/undo/live?skipChanged=true&index="+removal, 200, `"skipped":["/live/seen"]`)
		s.Expect("GET /v2/keys/live/host", 200, `"a"`)

		first := s.Write("/live/host=b")
		s.Write("/live/host=other")
		s.Expect("POST /v2/undo?index="+first+","+s.Write("/live/host=c"), 409, `"reason":"changed","keys":["/live/host"]`)

		added := s.Write("/new/dir/a=1", "/new/dir/b=1")
		s.Write("/new/dir/a=2")
		s.Expect("POST /v2/undo?skipChanged=true&index="+added, 200, `"remove":1,"skipped":1`)

		s.Expect("PUT /v2/keys/new/lock?ttl=60", 201, "")
		s.Expect("POST /v2/undo?index="+s.Write("-/new"), 200, `"expiring":["/new/lock"]`)

		s.Expect("POST /v2/undo/stage?index="+removal, 404, "/v2/changes")
		s.Expect("POST /v2/undo?index=5", 400, "inside the batch from 4 to 6")
		for _, query := range strings.Fields("dryRun=true index= index=0 index=9..8 index=8.. index=8, index=x index=6&dryrun=true index=6&index=6") {
			s.Expect("POST /v2/undo/live?"+query, 400, `"errorCode":209`)
		}
	})
}

// TestUndoRestoresRandomTrees reverts ranges of batches in which keys also become directories and back.
func TestUndoRestoresRandomTrees(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{Groups: 4}, httpapi.Config{})
		random := rand.New(rand.NewPCG(1, 2))
		name := func() string { return []string{"/a", "/a-b", "/b"}[random.IntN(3)] }
		for round := range 60 {
			before := s.Tree()
			first := s.Write(fmt.Sprint("/round=", round))
			last := first
			for range 12 {
				key := name()
				for range random.IntN(3) {
					key += name()
				}
				set := fmt.Sprint("=", random.IntN(3))
				batches := [][]string{{key + set}, {key + name() + set}, {"-" + key}, {"-" + key, key + set}, {"-" + key, key + name() + set}}
				if index, err := s.Try(batches[random.IntN(len(batches))]...); err == nil {
					last = index
				}
			}
			after := s.Tree()
			var result struct{ UndoIndex string }
			if err := json.Unmarshal([]byte(s.Expect("POST /v2/undo?index="+first+".."+last, 200, `"complete":true`)), &result); err != nil {
				t.Fatal(err)
			}
			s.ExpectTree(before)
			s.Expect("POST /v2/undo?index="+result.UndoIndex, 200, `"complete":true`)
			s.ExpectTree(after)
		}
	})
}

func TestUndoLeavesExpiringDirectories(t *testing.T) {
	t.Parallel()
	for _, history := range []int{1, 1000} {
		simtest.Run(t, func(t *testing.T) {
			s := apitest.StartSite(t, clustertest.Options{EventHistory: history}, httpapi.Config{})
			register := func() {
				s.Expect("PUT /v2/keys/fleet/w?dir=true&ttl=60", 201, "")
				s.Write("/fleet/size=1", "/fleet/w/net/address=a")
			}
			for _, deleted := range []string{"/fleet", "/fleet/w"} {
				register()
				index := s.Write("-" + deleted)
				s.Write(numberedOps("/other/%d=", 300)...)
				time.Sleep(5 * time.Second)
				for _, root := range []string{"", "/fleet", "/fleet/w", "/fleet/w/net"} {
					s.Expect("POST /v2/undo"+root+"?index="+index, 200, `"expiring":["/fleet/w/net","/fleet/w/net/address"]`)
				}
				s.Expect("GET /v2/keys/fleet/w", 404, "")
				s.Expect("GET /v2/keys/fleet/size", 200, "")
				s.Expect("POST /v2/undo?withoutTTL=true&dryRun=true&index="+index, 200, `"add":2`)
			}

			// A key in a directory that is still alive comes back, unless the directory goes at the last moment.
			register()
			s.Expect("POST /v2/undo?index="+s.Write("-/fleet/w/net"), 200, `"add":2`)
			s.BeforeWrite = func() error {
				s.Write("-/fleet/w")
				return nil
			}
			s.Expect("POST /v2/undo?index="+s.Write("-/fleet/w/net"), 200, `"expiring":2`)
		})
	}
}

func TestLargeUndoSurvivesInterference(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Write(numberedOps("/big/a%d=good", 900)...)
		s.Write(numberedOps("/big/b%d=good", 900)...)
		before := s.Tree()
		undo := "POST /v2/undo/big?limit=1&index=" + s.Write("-/big")
		apitest.Expect(t, apitest.Serve(t, s, httpapi.Config{MemoryLimit: 4 << 20}), undo, "", 413, "--max-buffer-bytes")
		s.BeforeWrite = func() error {
			s.BeforeWrite = func() error { return cluster.ErrTimeout }
			return nil
		}
		s.Expect(undo, 500, "repeating the request continues")
		s.BeforeWrite = nil
		s.Expect(undo, 200, `"complete":true`)
		s.ExpectTree(before)
		s.Expect("POST /v2/undo?limit=1&index="+s.Write("-/big"), 200, "took 8 batches, so it was not atomic")

		// A program rewrites its key with the same value before each attempt.
		undo = "POST /v2/undo?index=" + s.Write("/big/a0=bad", "/big/a1=bad")
		s.BeforeWrite = func() error {
			s.Write("/big/a0=bad")
			return nil
		}
		s.Expect(undo, 409, "nothing was changed, because of later changes of /big/a0;")
		s.Expect(undo+"&skipChanged=true", 200, `"skipped":["/big/a0"]`)
		s.Expect("GET /v2/keys/big/a1", 200, "good")
	})
}

func TestUndoPermissions(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "audit.log")
		trail, err := audit.Open(file, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		defer trail.Close()
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{Audit: trail})
		own := s.Write(append(numberedOps("/app/%d=", 20), "/lib/k=")...)
		mixed := s.Write("/app/k=1", "/secret/k=1")
		s.Write("/secret/old=moved")
		hiddenMove := s.Write("/app/new=moved", "-/secret/old")
		large := s.Write("/doc/k=1") + ".." + s.Write(numberedOps("/lib/%d=", 1000)...)
		for _, key := range []string{"/app/k", "/secret/k", "/doc/k"} {
			s.Expect("PUT /v3/keys?key="+key, 201, "")
		}
		s.Expect("DELETE /v3/keys?prefix=true&key=/", 200, `"revision":5`)
		apitest.AddUser(t, s, "ann", "/app/* /lib/* /doc/*", "/app/* /lib/*")
		apitest.EnableAuth(t, s)
		ann := apitest.Basic("ann:pw")

		before := s.Tree()
		shown := s.Expect("POST /v2/undo?index="+mixed, 401, "may not read", ann)
		s.Expect("POST /v2/undo?index="+large, 401, "write /doc/k", ann)
		s.Expect("POST /v2/undo/secret?dryRun=true&index="+mixed, 401, "", ann)
		s.ExpectTree(before)
		shown += s.Expect("POST /v2/undo/app?dryRun=true&index="+mixed, 200, "Ask a user who may", ann)
		shown += s.Expect("POST /v2/undo/app?index="+hiddenMove, 409, "ask a user who may", ann)
		shown += s.Expect("POST /v2/undo/app?index="+mixed, 200, `"wholeIndex"`, ann)
		s.Expect("POST /v2/undo?index="+own, 200, `"remove":21`, ann)
		s.Expect("GET /v2/changes/app?limit=1", 200, `"user":"ann"`, ann)

		shown += s.Expect("POST /v3/undo?index=5&dryRun=true", 403, "", ann)
		shown += s.Expect("GET /v3/changes", 403, "", ann)
		shown += s.Expect("GET /v3/changes?key=/app", 200, "/app/k", ann)
		s.Expect("POST /v3/undo?index=5&key=/doc", 403, "", ann)
		shown += s.Expect("POST /v3/undo?index=5&key=/app", 200, `"outside":["/doc/k"]`, ann)
		if strings.Contains(shown, "secret") {
			t.Errorf("the responses reveal a key: %s", shown)
		}
		poll.Until(t, "the audit log has an undo of each API", func() bool {
			text, _ := os.ReadFile(file)
			found := 0
			for line := range strings.Lines(string(text)) {
				var e audit.Entry
				if json.Unmarshal([]byte(line), &e) == nil && e.Change != nil &&
					fmt.Sprintln(e.User, e.Change.Op, e.Key, e.Keys, e.Outcome) == "ann undo /app [/app/k] ok\n" {
					found++
				}
			}
			return found == 2
		})
	})
}

func TestV3UndoOfAMove(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		apitest.Expect(t, s.Address, "PUT /v3/keys/a", "v", 201, "")
		const moveAToB = `{"success":[{"request_put":{"key":"Yg==","value":"dg=="}},{"request_delete_range":{"key":"YQ=="}}]}`
		apitest.Expect(t, s.Address, "POST /v3/kv/txn", moveAToB, 200, `"revision":"3"`)
		s.Expect("POST /v3/undo?index=3&key=b", 409, `"reason":"moved","keys":["b"]`)
		s.Expect("POST /v3/undo?index=3&key=a&partial=true", 200, `"add":1`)
		s.Expect("POST /v3/undo?index=3&key=b", 200, `"remove":1`)
	})
}

func TestV3ChangesAndUndo(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		space := apitest.AwaitV3(t, s.Node)
		put := func(key, value string) {
			if _, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte(value)}); err != nil {
				t.Fatal(err)
			}
		}
		for _, key := range append([]string{"/app", "/app-old", "/app/\xff"}, numberedOps("k%d", 195)...) {
			put(key, "good")
		}
		if _, err := space.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}, nil); err != nil {
			t.Fatal(err)
		}
		page := s.Expect("GET /v3/changes?key=/app&limit=2", 200, `"keyBase64":"L2FwcC//"`)
		if strings.Contains(page, "app-old") || !strings.Contains(page, `"index":200,"firstIndex":200,"time"`) || !strings.Contains(page, `"next":3`) {
			t.Errorf("the page is %s", page)
		}
		s.Expect("GET /v3/changes?key=/app&after=3&values=true", 200, `"keys":[{"key":"/app","action":"add","new":{"value":"good"}}]}],"since":0`)
		if h, _ := apitest.Expect(t, s.Address, "GET /v3/changes?key=/app&limit=2", "", 200, ""); h.Get("Link") != `<?after=3&key=%2Fapp&limit=2>; rel="next"` {
			t.Errorf("the link is %q", h.Get("Link"))
		}
		s.Expect("GET /v3/changes?key=/none", 200, `"changes":[]`)

		put("k7", "later")
		s.Expect("POST /v3/undo?key=&index=200", 400, "not empty")
		s.Expect("POST /v3/undo?index=200", 403, "origin", "Origin: https://page.example")
		s.Expect("POST /v3/undo?index=999", 404, "no change")
		s.Expect("POST /v3/undo?index=200", 409, `"reason":"changed","keys":["k7"]`)
		s.Expect("POST /v3/undo?index=200&key=/app", 200, `"outside":196`)
		s.Expect("POST /v3/undo?index=200&skipChanged=true", 200, `"batches":2,"undoIndex":"203..204"`)
		s.Expect("GET /v3/keys?prefix=true&count=true", 200, `"count":198`)
		s.Expect("POST /v3/undo?index=202..204", 200, `"remove":197`)

		if _, err := space.Compact(t.Context(), &pb.CompactionRequest{Revision: 203}); err != nil {
			t.Fatal(err)
		}
		s.Expect("POST /v3/undo?index=203..204", 410, "after index 203")
		s.Expect("GET /v3/changes", 200, `"since":203`)
	})
}

// An undo with a root looks for keys outside it. That must not read the keys inside once more.
func TestV3UndoReadsItsKeysOnce(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		space := apitest.AwaitV3(t, s.Node)
		const keys, perTxn = 5000, 100
		for part := range slices.Chunk(append(numberedOps("/app/%d", keys), "/app-old", "/app0"), perTxn) {
			txn := &pb.TxnRequest{}
			for _, key := range part {
				put := &pb.PutRequest{Key: []byte(key), Value: []byte("v")}
				txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
			}
			if _, err := space.Txn(t.Context(), txn, nil); err != nil {
				t.Fatal(err)
			}
		}
		deletion, err := space.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("/"), RangeEnd: []byte("0")}, nil)
		if err != nil {
			t.Fatal(err)
		}
		allocations := func(query, outside string) float64 {
			line := fmt.Sprintf("POST /v3/undo?dryRun=true&limit=2&index=%d%s", deletion.Header.Revision, query)
			return testing.AllocsPerRun(1, func() { s.Expect(line, 200, outside) })
		}
		whole := allocations("", `"outside":[]`)
		withRoot := allocations("&key=/app", `"outside":["/app-old","/app0"]`)
		if withRoot > whole+keys/2 {
			t.Errorf("%.0f allocations with a root, and %.0f without", withRoot, whole)
		}
	})
}
