package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/witan-kv/witan/openapi/client"
)

func Example() {
	ctx := context.Background()
	c, err := client.New(client.Config{Endpoints: []string{"10.0.0.1:2379", "10.0.0.2:2379", "10.0.0.3:2379"}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	_, err = c.Set(ctx, "/app/color", "green", &client.SetOptions{PrevExist: new(false)})
	switch {
	case errors.Is(err, client.ErrKeyExists):
		fmt.Println("somebody else was first")
	case errors.Is(err, client.ErrOutcomeUnknown):
		fmt.Println("read the key to find out")
	case err != nil:
		fmt.Println("nothing was written:", err)
	}
}

func ExampleClient_Watch() {
	c, _ := client.New(client.Config{})
	for r, err := range c.Watch(context.Background(), "/app", &client.WatchOptions{Recursive: true, Snapshot: true}) {
		if err != nil {
			log.Fatal(err)
		}
		if r.Action == client.ActionGet {
			fmt.Println("the whole state at index", r.Index)
		}
		for n := range r.Node.All() {
			fmt.Println(r.Action, n.Key, n.Value)
		}
	}
}

func ExampleClient_List() {
	c, _ := client.New(client.Config{})
	for n, err := range c.List(context.Background(), "/users", &client.GetOptions{Recursive: true}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(n.Key)
	}
}

func ExampleClient_Batch() {
	c, _ := client.New(client.Config{})
	_, err := c.Batch(context.Background(),
		client.Op{Op: client.OpCheck, Key: "/app/version", PrevValue: new("1")},
		client.Op{Op: client.OpSet, Key: "/app/version", Value: "2"},
		client.Op{Op: client.OpDelete, Key: "/app/v1", Recursive: true},
	)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Op != nil {
		fmt.Println("nothing has changed, because operation", *e.Op, "failed:", e)
	}
}

func ExampleClient_API() {
	c, _ := client.New(client.Config{})
	if r, err := c.API().GetSelfStatsWithResponse(context.Background()); err == nil && r.JSON200 != nil {
		fmt.Println(r.JSON200.Name, r.JSON200.State)
	}
}
