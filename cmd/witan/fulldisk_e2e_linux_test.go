//go:build e2e

package main

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// smallDisk returns a data directory on a file system of 200 MiB.
func smallDisk(t *testing.T) string {
	t.Helper()
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=200m"); err != nil {
		t.Skipf("SKIPPED: cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) })
	return filepath.Join(disk, "data")
}

// fillDisk leaves some bytes free on the smallDisk of dir, until free is called.
func fillDisk(t *testing.T, dir string, leave int64) (free func()) {
	t.Helper()
	var disk syscall.Statfs_t
	if err := syscall.Statfs(dir, &disk); err != nil {
		t.Fatal(err)
	}
	filler := filepath.Join(dir, "..", "others")
	if err := os.WriteFile(filler, make([]byte, max(int64(disk.Bavail)*disk.Bsize-leave, 0)), 0o600); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.Remove(filler); err != nil {
			t.Fatal(err)
		}
	}
}

// incompressible returns a random value of 100 kB.
func incompressible() string {
	b := make([]byte, 75_000)
	_, _ = rand.Read(b)
	return base64.RawURLEncoding.EncodeToString(b)
}

// putWhenAccepted repeats a write while the member is read-only.
func putWhenAccepted(t *testing.T, m *process, key, value string) {
	t.Helper()
	poll.Until(t, "a write is accepted", func() bool {
		status, body := put(t, m.url, key, value)
		if status >= http.StatusMultipleChoices && !strings.Contains(body, "read-only") {
			t.Fatalf("PUT %s: %d %.200s", key, status, body)
		}
		return status < http.StatusMultipleChoices
	})
}

// TestE2EHistoryGivesWayOnASmallDisk writes one key until its versions would fill the disk.
func TestE2EHistoryGivesWayOnASmallDisk(t *testing.T) {
	dir := smallDisk(t)
	m := startProcess(t, dir)
	var last string
	for range 2200 {
		last = incompressible()
		putWhenAccepted(t, m, "/k", last)
	}
	m.awaitLog(t, "the history has reached its limit")
	if _, body := get(t, m.url+"/v2/keys/k?wait=true&waitIndex=10"); !strings.Contains(body, `"errorCode":401`) {
		t.Errorf("a watch from a dropped index: %.200s", body)
	}
	m.Stop(t, syscall.SIGKILL)
	m = startProcess(t, dir)
	if _, value := get(t, m.url+"/v2/keys/k?raw=true"); value != last {
		t.Error("the last value is lost after a kill")
	}
	for range 30 { // more than a full disk keeps
		putWhenAccepted(t, m, "/k", last)
	}
	m.Stop(t, syscall.SIGTERM)
	fillDisk(t, dir, 40<<20)
	launchMember(t, dir).awaitLog(t, "disk space is short")
}

// TestE2EDeletesFreeAFullDisk fills the disk with live keys, and deletes half of them in every way.
func TestE2EDeletesFreeAFullDisk(t *testing.T) {
	for _, groups := range []string{"1", "4"} {
		t.Run(groups, func(t *testing.T) {
			dir := smallDisk(t)
			m := startProcess(t, dir, "--groups", groups)
			key := func(i int) string { return fmt.Sprintf("/d%d/%d", i%8, i) }
			var values []string
			for {
				value := incompressible()
				if len(values) < 500 { // a rejection before that ends when the raft log is cut
					putWhenAccepted(t, m, key(len(values)), value)
				} else if status, body := put(t, m.url, key(len(values)), value); status == http.StatusServiceUnavailable {
					break
				} else if status != http.StatusCreated {
					t.Fatalf("write %d: %d %.200s", len(values), status, body)
				}
				values = append(values, value)
			}

			if status, body := post(t, m.url+"/v2/batch", `{"ops":[{"op":"delete","key":"/d0","recursive":true}]}`); status != http.StatusOK {
				t.Fatalf("a batch of deletes: %d %s", status, body)
			}
			for _, target := range []string{key(1), "/d1?recursive=true", "/d2?recursive=true", "/d3?recursive=true"} {
				if status, body := send(t, http.MethodDelete, m.url+"/v2/keys"+target); status != http.StatusOK {
					t.Fatalf("DELETE %s: %d %.200s", target, status, body)
				}
			}
			for i := range len(values) / 4 { // this needs the space of the deleted keys
				putWhenAccepted(t, m, fmt.Sprint("/new/", i), incompressible())
			}

			m.Stop(t, syscall.SIGKILL)
			m = startProcess(t, dir, "--groups", groups)
			for i, want := range values {
				status, got := get(t, m.url+"/v2/keys"+key(i)+"?raw=true")
				if deleted := i%8 < 4; deleted && status != http.StatusNotFound || !deleted && got != want {
					t.Fatalf("after a kill, %s gives status %d and %d bytes", key(i), status, len(got))
				}
			}
			m.Stop(t, syscall.SIGTERM)
			if out, err := exec.CommandContext(t.Context(), "witan", "verify", dir).CombinedOutput(); err != nil {
				t.Errorf("verify: %v\n%s", err, out)
			}
		})
	}
}

// TestE2EV3OnASmallDisk overwrites one key with more than the disk holds, fills the disk with live keys,
// and deletes them. Nobody compacts, defragments or disarms.
func TestE2EV3OnASmallDisk(t *testing.T) {
	dir := smallDisk(t)
	m := startProcess(t, dir)
	encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	call := func(path, format string, args ...any) string {
		_, body := post(t, m.url+"/v3/"+path, fmt.Sprintf(format, args...))
		return body
	}
	var last string
	accepted := func(key string) bool {
		value := encode(incompressible())
		body := call("kv/put", `{"key":%q,"value":%q}`, encode(key), value)
		if strings.Contains(body, "database space exceeded") {
			return false
		}
		if last = value; !strings.Contains(body, `"revision"`) {
			t.Fatalf("put %s: %.200s", key, body)
		}
		return true
	}
	for range 2200 {
		poll.Until(t, "a put is accepted", func() bool { return accepted("k") })
	}
	m.awaitLog(t, "compacted early")
	m.awaitLog(t, "history-limit")

	keys := 0
	for ; keys < 500; keys++ { // a rejection before that ends when the history is cut
		poll.Until(t, "a put is accepted", func() bool { return accepted(fmt.Sprint("live/", keys)) })
	}
	poll.Until(t, "the alarm is raised", func() bool {
		for accepted(fmt.Sprint("live/", keys)) {
			keys++
		}
		return strings.Contains(call("maintenance/alarm", "{}"), "NOSPACE")
	})
	if body := call("kv/deleterange", `{"key":%q,"range_end":%q}`, encode("live/"), encode("live0")); !strings.Contains(body, fmt.Sprintf(`"deleted":"%d"`, keys)) {
		t.Fatalf("deleting %d keys: %.200s", keys, body)
	}
	for i := range keys / 2 { // this needs the space of the deleted keys
		poll.Until(t, "a put is accepted again", func() bool { return accepted(fmt.Sprint("new/", i)) })
	}

	m.Stop(t, syscall.SIGKILL)
	m = startProcess(t, dir)
	if body := call("kv/range", `{"key":%q}`, encode(fmt.Sprint("new/", keys/2-1))); !strings.Contains(body, last) {
		t.Errorf("the last value is lost after a kill: %.200s", body)
	}
}

// TestE2ELargeDeleteKeepsItsUndo deletes more than the history's share of a disk that is nearly empty.
func TestE2ELargeDeleteKeepsItsUndo(t *testing.T) {
	for api, c := range map[string]struct{ write, remove, past string }{
		"v2": {"/v2/keys/app/", "/v2/keys/app?recursive=true", "/v2/keys/app/99?wait=true&waitIndex=50"},
		"v3": {"/v3/keys/app/", "/v3/keys/app/?prefix=true", "/v3/keys/app/99?revision=120"},
	} {
		t.Run(api, func(t *testing.T) {
			m, value := startProcess(t, smallDisk(t)), incompressible()
			call := func(method, path, body string) {
				req, _ := http.NewRequestWithContext(t.Context(), method, m.url+path, strings.NewReader(body))
				req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
				resp, err := http.DefaultClient.Do(req)
				if err != nil || resp.StatusCode >= http.StatusMultipleChoices {
					t.Fatalf("%s %s: %v, %v", method, path, resp, err)
				}
				resp.Body.Close()
			}
			for i := range 140 {
				call(http.MethodPut, fmt.Sprint(c.write, i), "value="+value)
			}
			call(http.MethodDelete, c.remove, "")
			for range 3 { // the latest revisions are always kept
				call(http.MethodPut, c.write+"later", "")
			}
			call(http.MethodPut, "/v2/keys/timer?ttl=2", "")
			poll.Until(t, "the member has had time to cut its history", func() bool {
				status, _ := get(t, m.url+"/v2/keys/timer")
				return status == http.StatusNotFound
			})
			if _, body := get(t, m.url+c.past); !strings.Contains(body, value) {
				t.Errorf("the deleted value is gone: %.200s", body)
			}
		})
	}
}

// TestE2EConsumersWorkOnAFullDisk takes a job through its states, and renews, until the reserve is near.
func TestE2EConsumersWorkOnAFullDisk(t *testing.T) {
	dir := smallDisk(t)
	m := startProcess(t, dir)
	do := func(method, path string) string {
		t.Helper()
		status, body := send(t, method, m.url+"/v2/"+path)
		var made struct{ ID string }
		if err := json.Unmarshal([]byte(body), &made); err != nil || status >= http.StatusMultipleChoices {
			t.Fatalf("%s %s: %d %s", method, path, status, body)
		}
		return made.ID
	}
	awaitRefusal := func(method, path string) {
		poll.Until(t, path+" is refused", func() bool {
			_, body := send(t, method, m.url+"/v2/"+path)
			return strings.Contains(body, "read-only")
		})
	}
	job, lock := do("POST", "queues/q/jobs"), "locks/l/"+do("POST", "locks/l?ttl=600")
	_, lease := post(t, m.url+"/v3/lease/grant", `{"ID":1,"TTL":600}`)
	free := fillDisk(t, dir, 40<<20)
	awaitRefusal("POST", "queues/other/jobs")

	do("PUT", lock)
	do("DELETE", "queues/q/claims/"+do("POST", "queues/q/claims")+"?retry=1ms")
	do("DELETE", "queues/q/claims/"+do("POST", "queues/q/claims?wait=true")+"?fail=why")
	do("POST", "queues/q/failed/"+job+"/retry")
	claim := "queues/q/claims/" + do("POST", "queues/q/claims")
	do("PUT", claim)
	do("DELETE", claim)

	free()
	fillDisk(t, dir, 15<<20)
	awaitRefusal("PUT", lock)
	do("DELETE", "queues/q?all=true")
	if _, body := post(t, m.url+"/v3/lease/keepalive", `{"ID":1}`); !strings.Contains(body, `"TTL":"600"`) {
		t.Errorf("renewing %s: %s", lease, body)
	}
}
