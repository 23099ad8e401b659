package kv

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// cancelingClient ends each watch without a reason, as clientv3 may do after a change of the password.
type cancelingClient struct {
	clientv3.KV
	clientv3.Watcher
	readError error
	onWatch   func()
}

func (c cancelingClient) Get(context.Context, string, ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return &clientv3.GetResponse{}, c.readError
}

func (c cancelingClient) Watch(context.Context, string, ...clientv3.OpOption) clientv3.WatchChan {
	c.onWatch()
	return endedWatch()
}

func endedWatch() clientv3.WatchChan {
	messages := make(chan clientv3.WatchResponse)
	close(messages)
	return messages
}

func TestWatchCanceledWithoutReason(t *testing.T) {
	passwordFile := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(passwordFile, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, passwordFile string
		readError          error
		resumes            bool
	}{
		{"the file has the new password", passwordFile, nil, true},
		{"the permission was revoked", passwordFile, rpctypes.ErrPermissionDenied, false},
		{"there is no file", "", nil, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			fake := cancelingClient{readError: c.readError, onWatch: interrupt}
			app := &cli.App{Stderr: io.Discard, Connection: cli.Connection{Username: "vm", PasswordFile: c.passwordFile}}
			w := watcher{app: app, client: &clientv3.Client{KV: fake, Watcher: fake}}
			err := w.follow(ctx, &watchRequest{key: "k"}, endedWatch())
			if resumed := ctx.Err() != nil; resumed != c.resumes || resumed != (err == nil) {
				t.Errorf("%s: resumed %t, with the error %v", c.name, resumed, err)
			}
		})
	}
}
