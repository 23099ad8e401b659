package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	instances = 500
	changes   = 10
	// lastAddress is that of the instance which the last change adds.
	lastAddress = "10.3.0.1:80"
)

// viewField finds the view without decoding the list, which would cost the crowd more CPU time than the server uses.
var viewField = regexp.MustCompile(`^\{"index":\d+,"view":"([^"]*)"`)

// followService lets n clients follow a service that gains an instance every second.
func followService(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	member := c.Members[0]
	values := map[string]string{"/services/db/1": "10.0.0.7:5432"}
	for i := range instances {
		values[fmt.Sprint("/services/web/i", i)] = fmt.Sprintf(`{"address":"10.1.%d.%d:80","tags":["a"],"meta":{"zone":"eu"}}`, i/250, i%250+1)
	}
	if err := storeV2(ctx, newHTTPClient(member), values); err != nil {
		return err
	}
	clients, err := dialHTTP(ctx, member, n)
	if err != nil {
		return err
	}
	var followers sync.WaitGroup
	followers.Go(func() { t.atOnce(n, func(i int) error { return follow(ctx, clients[i]) }) })
	t.note, err = deploy(ctx, member)
	if err != nil {
		return err
	}
	followers.Wait()
	return nil
}

// follow reads each new list of the service, until it has the last one. After a refusal it tries again, as real
// followers do, but it still counts as refused.
func follow(ctx context.Context, c *httpClient) error {
	var list bytes.Buffer
	var refusal error
	query := ""
	for !bytes.Contains(list.Bytes(), []byte(lastAddress)) {
		list.Reset()
		err := c.get(ctx, "/v2/services/web"+query, &list)
		if isRefusal(err) {
			refusal = cmp.Or(refusal, err)
			time.Sleep(time.Second)
			continue
		}
		if err != nil {
			return err
		}
		view := viewField.FindSubmatch(list.Bytes())
		if view == nil {
			return fmt.Errorf("the list has no view: %.100s", list.Bytes())
		}
		query = "?wait=true&timeout=30&view=" + string(view[1])
	}
	return refusal
}

// deploy makes the changes. Right after each, when the member is busiest, it looks up another service.
// It returns a note about these lookups.
func deploy(ctx context.Context, member *procs.Member) (string, error) {
	writer := newBystander(member)
	var slowest time.Duration
	var lookupErr error
	seconds := time.Tick(time.Second)
	for i := range changes {
		<-seconds
		address := fmt.Sprintf("10.2.0.%d:80", i+1)
		if i == changes-1 {
			address = lastAddress
		}
		instance := fmt.Appendf(nil, `{"address":%q}`, address)
		if err := writer.send(ctx, http.MethodPut, fmt.Sprintf("/v2/services/web/new%d?ttl=600", i), instance); err != nil {
			return "", fmt.Errorf("add an instance: %w", err)
		}
		begun := time.Now()
		err := newBystander(member).get(ctx, "/v2/services/db", io.Discard)
		slowest = max(slowest, time.Since(begun))
		lookupErr = cmp.Or(lookupErr, err)
	}
	if lookupErr != nil {
		return fmt.Sprintf("a lookup of another service failed: `%v`", lookupErr), nil
	}
	return fmt.Sprintf("slowest lookup of another service: %d ms", slowest.Milliseconds()), nil
}
