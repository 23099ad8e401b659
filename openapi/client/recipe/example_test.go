package recipe_test

import (
	"context"
	"fmt"
	"log"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func ExampleLock() {
	ctx := context.Background()
	c, _ := client.New(client.Config{})
	lease, err := recipe.Lock{Client: c, Dir: "/billing/lock"}.Acquire(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = lease.Release(ctx) }()

	// The write is rejected if the lock was lost, however long this process was paused.
	if _, err := c.Batch(lease.Context(), lease.Guard(), client.Op{Op: client.OpSet, Key: "/billing/state", Value: "closed"}); err != nil {
		log.Print(err)
	}
}

func ExampleElection() {
	c, _ := client.New(client.Config{})
	lease, err := recipe.Election{Client: c, Dir: "/scheduler"}.Campaign(context.Background(), "10.0.0.5:8080")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("leading with token", lease.Token())
	<-lease.Context().Done()
	fmt.Println("no longer leading:", lease.Err())
}

func ExampleQueue() {
	ctx := context.Background()
	c, _ := client.New(client.Config{})
	for {
		job, err := recipe.Queue{Client: c, Dir: "/mail"}.Pop(ctx)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("sending to", job.Value)
		if err := job.Ack(ctx); err != nil {
			log.Print("the job may be done again: ", err)
		}
	}
}

func ExampleBarrier() {
	c, _ := client.New(client.Config{})
	barrier := recipe.Barrier{Client: c, Dir: "/deploy/42", Count: 3}
	if err := barrier.Wait(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func ExampleRegistry() {
	ctx := context.Background()
	c, _ := client.New(client.Config{})
	web := recipe.Registry{Client: c, Dir: "/services/web"}
	go func() { log.Print(web.Register(ctx, "10.0.0.5:8080")) }()
	for addresses, err := range web.Watch(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(addresses)
	}
}
