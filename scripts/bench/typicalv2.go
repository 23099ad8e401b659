package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// restClient calls one member's v2 API with HTTP/1.1, and keeps its connections.
type restClient struct {
	http.Client
	url string
}

func newRESTClient(url string) *restClient {
	transport := &http.Transport{TLSClientConfig: secure.ClientTLS(), DisableCompression: true, MaxIdleConnsPerHost: 8}
	return &restClient{http.Client{Transport: transport}, url}
}

// call sends a request for a path below /v2/keys, and returns the index of the node in the response.
func (c *restClient) call(ctx context.Context, method, path, form string) (modified uint64, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+"/v2/keys"+path, strings.NewReader(form))
	if err != nil {
		return 0, err
	}
	if form != "" {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	response, err := c.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode/100 != 2 {
		return 0, fmt.Errorf("%s %s was answered with status %d: %s", method, path, response.StatusCode, body)
	}
	var result struct {
		Node struct {
			ModifiedIndex uint64 `json:"modifiedIndex"`
		} `json:"node"`
	}
	err = errors.Join(err, json.Unmarshal(body, &result))
	return result.Node.ModifiedIndex, err
}

// catchUp makes a quorum read.
func (c *restClient) catchUp(ctx context.Context) error {
	_, err := c.call(ctx, http.MethodGet, "/?quorum=true", "")
	return err
}

// follow sends long polls for the changes of a key after an index, until ctx ends.
func (c *restClient) follow(ctx context.Context, key string, index uint64, watched *watchedKey) {
	defer c.CloseIdleConnections()
	for err := error(nil); err == nil; {
		index, err = c.call(ctx, http.MethodGet, fmt.Sprint(key, "?wait=true&waitIndex=", index+1), "")
		watched.report(ctx, err)
	}
}

func settingKey(n int) string  { return fmt.Sprint("/settings/key-", n) }
func instanceKey(n int) string { return fmt.Sprint("/instances/key-", n) }

// typicalV2Clients are the clients of one turn of --typical-v2. Each long poll has a further connection.
type typicalV2Clients struct {
	clients []*restClient
	watched []*watchedKey
}

func measureTypicalV2(ctx context.Context, t *target, u turn) (sample, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c := new(typicalV2Clients)
	for n := range u.connections {
		c.clients = append(c.clients, newRESTClient(t.Members[n%len(t.Members)].Client))
		context.AfterFunc(ctx, c.clients[n].CloseIdleConnections)
	}
	for n := range u.watchers {
		watcher := newRESTClient(t.Members[n%len(t.Members)].Client)
		index, err := watcher.call(ctx, http.MethodPut, settingKey(n), "value="+randomValue(u.valueSize))
		if err != nil {
			return sample{}, err
		}
		c.watched = append(c.watched, newWatchedKey())
		go watcher.follow(ctx, settingKey(n), index, c.watched[n])
	}
	// After its write, a client's member has the keys above too.
	if err := c.eachInstance(ctx, http.MethodPut, fmt.Sprint("value=10.0.0.1:8080&ttl=", typicalTTL)); err != nil {
		return sample{}, err
	}
	s, err := t.measureTypicalLoad(ctx, u, typicalLoad{callers: plainCallers, read: c.read, renew: c.refresh, put: c.put, watched: c.watched})
	if err != nil {
		return s, err
	}
	return s, errors.Join(c.eachInstance(ctx, http.MethodDelete, ""), t.awaitFlush(ctx, u))
}

// eachInstance lets each client send a request for its key with a TTL.
func (c *typicalV2Clients) eachInstance(ctx context.Context, method, form string) error {
	for n, client := range c.clients {
		if _, err := client.call(ctx, method, instanceKey(n), form); err != nil {
			return err
		}
	}
	return nil
}

func (c *typicalV2Clients) send(ctx context.Context, from *caller, method, key, form string) error {
	_, err := c.clients[from.number%len(c.clients)].call(ctx, method, key, form)
	return err
}

func (c *typicalV2Clients) read(ctx context.Context, from *caller) error {
	return c.send(ctx, from, http.MethodGet, settingKey(from.random.IntN(from.watchers)), "")
}

func (c *typicalV2Clients) refresh(ctx context.Context, from *caller) error {
	return c.send(ctx, from, http.MethodPut, instanceKey(from.number), fmt.Sprint("refresh=true&prevExist=true&ttl=", typicalTTL))
}

func (c *typicalV2Clients) put(ctx context.Context, from *caller, key int) error {
	return c.send(ctx, from, http.MethodPut, settingKey(key), "value="+string(from.value()))
}
