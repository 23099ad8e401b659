package drill

import (
	"context"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// startGoClient runs one client of etcd's library for the whole drill.
func (s *site) startGoClient(ctx context.Context) error {
	client, err := apiclient.NewEtcdClient(ctx, s.ClientURLs(), "")
	if err != nil {
		return err
	}
	p := echo("go-client")
	s.programs = append(s.programs, p)
	ctx, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for harness.Sleep(ctx, 100*time.Millisecond) == nil {
			listAndWatch(ctx, client, p.name)
		}
	})
	s.Defer(func() {
		stop()
		running.Wait()
		_ = client.Close()
	})
	return nil
}

// listAndWatch copies inputKey to output, as a controller would, until a call fails or the watch ends. The library
// itself resumes the watch after a lost connection.
func listAndWatch(ctx context.Context, client *clientv3.Client, output string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	do := func(op clientv3.Op) (clientv3.OpResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return client.Do(ctx, op)
	}
	list, err := do(clientv3.OpGet(inputKey))
	if err != nil {
		return
	}
	for _, kv := range list.Get().Kvs {
		if _, err := do(clientv3.OpPut(output, string(kv.Value))); err != nil {
			return
		}
	}
	for response := range client.Watch(ctx, inputKey, clientv3.WithRev(list.Get().Header.Revision+1)) {
		for _, event := range response.Events {
			if _, err := do(clientv3.OpPut(output, string(event.Kv.Value))); err != nil {
				return
			}
		}
	}
}
