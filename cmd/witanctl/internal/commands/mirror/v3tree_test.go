package mirror_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// awaitV3Tree waits until the destination has exactly these keys with a prefix: values, and TTLs in hours.
func (p v3pair) awaitV3Tree(prefix string, want map[string]string) {
	p.t.Helper()
	got := map[string]string{}
	defer func() {
		if diff := cmp.Diff(want, got); diff != "" {
			p.t.Log(diff)
		}
	}()
	binaries.Eventually(p.t, prefix+" is as expected", func() bool {
		clear(got)
		for _, kv := range p.destination.list(prefix, clientv3.WithPrefix()) {
			got[strings.TrimPrefix(string(kv.Key), prefix)] = fmt.Sprintf("%s %dh", kv.Value, (p.destination.granted(clientv3.LeaseID(kv.Lease))+hour/2)/hour)
		}
		return cmp.Equal(want, got)
	})
}

func testV2ToV3(p v3pair) {
	p.from.set("/tree/dir", "", &client.SetOptions{Dir: true, TTL: 2 * time.Hour})
	p.from.set("/tree/dir/plain", "1", nil)
	p.from.set("/tree/dir/short", "1", &client.SetOptions{TTL: time.Hour})
	p.from.set("/tree/dir/long", "1", &client.SetOptions{TTL: 3 * time.Hour})
	p.from.set("/tree/dir2", "1", nil)
	p.from.set("/tree/empty", "", &client.SetOptions{Dir: true})
	p.destination.txn(clientv3.OpPut("flat/", "0"), clientv3.OpPut("flat/dir", "0"), clientv3.OpPut("flat2", "outside"))

	const keys = " --to-api 3 /tree --to-prefix flat"
	p.run("mirror"+keys, 1, "--overwrite allows it")
	p.run("migrate --overwrite"+keys, 0, `the empty ones are left out: "flat/empty"`)
	want := map[string]string{"/dir/plain": "1 2h", "/dir/short": "1 1h", "/dir/long": "1 2h", "/dir2": "1 0h", "2": "outside 0h"}
	p.awaitV3Tree("flat", want)

	out, _ := p.start("mirror --follow --overwrite" + keys)
	out.await(p.t, "Copied")
	p.from.set("/tree/dir", "", &client.SetOptions{Dir: true, PrevExist: new(true)})
	p.from.set("/tree/dir/short", "2", nil)
	want["/dir/plain"], want["/dir/short"], want["/dir/long"] = "1 0h", "2 0h", "1 3h"
	p.awaitV3Tree("flat", want)

	p.from.remove("/tree/dir")
	p.from.set("/tree/dir", "file", nil)
	p.from.set("/tree/brief", "", &client.SetOptions{Dir: true, TTL: time.Hour})
	p.from.set("/tree/brief/a", "1", nil)
	p.awaitV3Tree("flat", map[string]string{"/dir": "file 0h", "/dir2": "1 0h", "/brief/a": "1 1h", "2": "outside 0h"})

	p.from.set("/secret/_hidden", "\xff", nil)
	if witan, _ := p.from.IsWitan(p.t.Context()); witan {
		p.run("migrate --to-api 3 /secret", 0, "Safe to switch")
		p.awaitV3Tree("/secret/", map[string]string{"_hidden": "\xff 0h"})
	}
}

// testV2ToV3Refresh extends the TTLs of a file and a directory without an event. If one expires first, it tries a longer one.
func testV2ToV3Refresh(p v3pair) {
	p.from.set("/extend/first", "1", nil)
	out, _ := p.start("mirror --follow --to-api 3 /extend")
	out.await(p.t, "Copied")
	var ttl time.Duration
	binaries.Eventually(p.t, "the nodes are refreshed", func() bool {
		ttl += time.Second
		_, _ = p.from.Delete(p.t.Context(), "/extend/dir", &client.DeleteOptions{Recursive: true})
		p.from.set("/extend/dir", "", &client.SetOptions{Dir: true, TTL: ttl})
		p.from.set("/extend/dir/a", "1", nil)
		p.from.set("/extend/lock", "me", &client.SetOptions{TTL: ttl})
		_, errFile := p.from.Set(p.t.Context(), "/extend/lock", "", &client.SetOptions{TTL: time.Hour, Refresh: true, PrevExist: new(true)})
		_, errDir := p.from.Set(p.t.Context(), "/extend/dir", "", &client.SetOptions{Dir: true, TTL: time.Hour, Refresh: true, PrevExist: new(true)})
		// A directory that the write of its key has created again gets its TTL from the refresh, which no poll sees.
		r, err := p.from.Get(p.t.Context(), "/extend/dir/a", &client.GetOptions{Quorum: true})
		dir, errGet := p.from.Get(p.t.Context(), "/extend/dir", &client.GetOptions{Quorum: true})
		return errFile == nil && errDir == nil && err == nil && errGet == nil && dir.Node.CreatedIndex < r.Node.CreatedIndex
	})
	p.awaitV3Tree("/extend/", map[string]string{"first": "1 0h", "dir/a": "1 1h", "lock": "me 1h"})
}
