//go:build e2e

package programtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

const filerPrefix = "seaweedfs."

const filerConfig = `
[etcd]
enabled = true
servers = %q
username = %q
password = %q
key_prefix = %q
tls_ca_file = %q
`

// The files that each round leaves, in the order of a listing. Some names begin with another name.
var fileNames = []string{"a", "a b", "a+b.txt", "ab", "z", "设置.yaml"}

// SeaweedFS keeps each file's metadata in a key, and lists a directory with range requests.
func TestSeaweedFS(t *testing.T) {
	onBothServers(t, filerPrefix, func(t *testing.T, s *site) {
		w := newWeed(t)
		writeFile(t, filepath.Join(w.dir, "filer.toml"),
			fmt.Sprintf(filerConfig, s.addresses(), appUser, appPassword, filerPrefix, s.CAFile))
		w.Child = launch.ForTest(t, w.command())

		var kept []string
		s.throughFaults(t, func(t *testing.T, round int) {
			dir := fmt.Sprint("/round", round)
			w.changeFiles(t, dir)
			kept = append(kept, dir)
			for _, dir := range kept {
				must(t, w.checkFiles(dir))
			}
		})

		// A new process has nothing cached, and the keys prove that it does not use its built-in store.
		w.Stop(t, syscall.SIGTERM)
		w.Restart(t, w.command())
		for _, dir := range kept {
			eventually(t, func() error { return w.checkFiles(dir) })
			s.Retry(t, func(ctx context.Context) error {
				response, err := s.Root.Get(ctx, filerPrefix+dir+"\x00", clientv3.WithPrefix(), clientv3.WithCountOnly())
				if err == nil && response.Count != int64(len(fileNames)) {
					err = fmt.Errorf("%s has %d keys, want %d", dir, response.Count, len(fileNames))
				}
				return err
			})
		}
	})
}

func (w *weed) fileURL(dir, name string) string { return w.filer + dir + "/" + url.PathEscape(name) }

// changeFiles creates, overwrites, renames and deletes files, so that dir has fileNames, each with its path as content.
func (w *weed) changeFiles(t *testing.T, dir string) {
	// SeaweedFS does not repeat a request that an election has failed.
	eventually(t, func() error { return expectStatus(http.MethodPut, w.fileURL(dir, "a"), "outdated", http.StatusCreated) })
	for _, name := range fileNames {
		must(t, expectStatus(http.MethodPut, w.fileURL(dir, name), path.Join(dir, name), http.StatusCreated))
	}
	must(t, expectStatus(http.MethodPost, w.fileURL(dir, "moved")+"?mv.from="+dir+"/z", "", http.StatusNoContent))
	must(t, expectStatus(http.MethodGet, w.fileURL(dir, "z"), "", http.StatusNotFound))
	must(t, expectStatus(http.MethodPost, w.fileURL(dir, "z")+"?mv.from="+dir+"/moved", "", http.StatusNoContent))

	must(t, expectStatus(http.MethodPut, w.fileURL(dir+"/old/nested", "file"), "deleted", http.StatusCreated))
	must(t, expectStatus(http.MethodDelete, w.fileURL(dir, "old")+"?recursive=true", "", http.StatusNoContent))
	must(t, expectStatus(http.MethodGet, w.fileURL(dir+"/old/nested", "file"), "", http.StatusNotFound))
}

// checkFiles returns an error unless dir is as changeFiles has left it.
func (w *weed) checkFiles(dir string) error {
	names, err := w.listInPages(dir)
	if err != nil {
		return err
	}
	if !slices.Equal(names, fileNames) {
		return fmt.Errorf("%s lists %q, want %q", dir, names, fileNames)
	}
	for _, name := range names {
		if err := expectBody(w.fileURL(dir, name), path.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

func (w *weed) listInPages(dir string) (names []string, _ error) {
	for last := ""; ; last = names[len(names)-1] {
		body, err := fetch(http.MethodGet, w.filer+dir+"/?limit=2&lastFileName="+url.QueryEscape(last), "", http.StatusOK)
		if err != nil {
			return nil, err
		}
		var page struct{ Entries []struct{ FullPath string } }
		if err := json.Unmarshal([]byte(body), &page); err != nil || len(page.Entries) == 0 {
			return names, err
		}
		for _, entry := range page.Entries {
			names = append(names, path.Base(entry.FullPath))
		}
	}
}
