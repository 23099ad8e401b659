package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// Create a key only if it does not exist. In a cluster, list the URLs of all members as Endpoints.
func Example() {
	ctx := context.Background()
	c, err := client.New(client.Config{Endpoints: []string{serverURL()}, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	for _, color := range []string{"green", "blue"} {
		r, err := c.Set(ctx, "/theme/color", color, &client.SetOptions{PrevExist: new(false)})
		switch {
		case err == nil:
			fmt.Println(r.Action, r.Node.Key, r.Node.Value)
		case errors.Is(err, client.ErrKeyExists):
			fmt.Println("the key exists already")
		case errors.Is(err, client.ErrOutcomeUnknown):
			fmt.Println("read the key to find out")
		default:
			fmt.Println("nothing was written:", err)
		}
	}
	// Output:
	// create /theme/color green
	// the key exists already
}

// With Snapshot, a watch yields the current state and then every change after it.
func ExampleClient_Watch() {
	ctx := context.Background()
	c, err := client.New(client.Config{Endpoints: []string{serverURL()}, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	if _, err := c.Set(ctx, "/job/state", "running", nil); err != nil {
		log.Fatal(err)
	}
	for r, err := range c.Watch(ctx, "/job/state", &client.WatchOptions{Snapshot: true}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(r.Action, r.Node.Value)
		if r.Node.Value == "done" {
			break
		}
		// Usually another process makes the change.
		if _, err := c.Set(ctx, "/job/state", "done", nil); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// get running
	// set done
}

func ExampleClient_List() {
	ctx := context.Background()
	c, err := client.New(client.Config{Endpoints: []string{serverURL()}, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	for _, key := range []string{"/users/bob", "/users/ann"} {
		if _, err := c.Set(ctx, key, "active", nil); err != nil {
			log.Fatal(err)
		}
	}
	for n, err := range c.List(ctx, "/users", &client.GetOptions{Recursive: true}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(n.Key, n.Value)
	}
	// Output:
	// /users/ann active
	// /users/bob active
}

// A batch is atomic: if one operation fails, none is applied.
func ExampleClient_Batch() {
	ctx := context.Background()
	c, err := client.New(client.Config{Endpoints: []string{serverURL()}, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	_, err = c.Batch(ctx,
		client.Op{Op: client.OpSet, Key: "/app/schema", Value: "new"},
		client.Op{Op: client.OpCheck, Key: "/app/version", PrevValue: new("1")},
	)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Op != nil {
		fmt.Println("operation", *e.Op, "failed")
	}
	if _, err := c.Get(ctx, "/app/schema", nil); errors.Is(err, client.ErrKeyNotFound) {
		fmt.Println("nothing was written")
	}
	// Output:
	// operation 1 failed
	// nothing was written
}

// The generated calls cover every route of the OpenAPI document.
func ExampleClient_API() {
	ctx := context.Background()
	c, err := client.New(client.Config{Endpoints: []string{serverURL()}, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	if r, err := c.API().GetSelfStatsWithResponse(ctx); err == nil && r.JSON200 != nil {
		fmt.Println(r.JSON200.Name, r.JSON200.State)
	}
	// Output: m0 StateLeader
}
