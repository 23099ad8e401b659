// This program runs the six uses with what oapi-codegen makes of the document, in the same package.
// It prints what each returns, for TestE2EClients. The argument is the server's URL.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
)

var (
	ctx = context.Background()
	c   *ClientWithResponses
)

func must[T any](v T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return v
}

func main() {
	c = must(NewClientWithResponses(os.Args[1]))
	for _, use := range []func(){discover, balance, subscribe, meet, lock, work, elect} {
		use()
	}
}

func instances(service string) []Instance {
	return must(must(c.GetServiceWithResponse(ctx, service, nil)).JSON200.AsServiceInstances()).Instances
}

func discover() {
	must(c.RegisterInstanceWithTextBodyWithResponse(ctx, "db", "a", &RegisterInstanceParams{Ttl: new("1m")}, "10.0.0.5:5432"))
	found := instances("db")[0]
	must(c.DeregisterInstanceWithResponse(ctx, "db", "a"))
	fmt.Println("discovery:", found.Host, found.Port, len(instances("db")))
}

func balance() {
	params, entry := &RegisterInstanceParams{Ttl: new("1m")}, InstanceFields{Address: new("10.0.0.5:80"), Weight: new(3)}
	registered := must(c.RegisterInstanceWithResponse(ctx, "web", "a", params, entry)).JSON201
	drained := must(c.UpdateInstanceWithResponse(ctx, "web", "a", InstanceFields{Weight: new(0)})).JSON200
	must(c.RegisterInstanceWithResponse(ctx, "web", "a", params, entry))
	fmt.Println("balancing:", registered.Weight, drained.Address, drained.Weight, instances("web")[0].Weight)
}

func subscribe() {
	must(c.SetSubscriberWithResponse(ctx, "deploys", "audit", nil))
	must(c.PublishMessageWithTextBodyWithResponse(ctx, "deploys", nil, "web 1.4"))
	page := must(c.ReadMessagesWithResponse(ctx, "deploys", &ReadMessagesParams{Subscriber: new("audit"), Wait: new(true)})).JSON200
	must(c.SetSubscriberWithResponse(ctx, "deploys", "audit", &SetSubscriberParams{Position: &page.Position}))
	fmt.Println("topic:", *page.Messages[0].Value, *must(c.GetSubscriberWithResponse(ctx, "deploys", "audit", nil)).JSON200.Lag)
}

func meet() {
	alone := must(c.AwaitBarrierWithResponse(ctx, "start", &AwaitBarrierParams{Count: 2, Name: new("a"), Expect: &[]string{"a", "b"}, Timeout: new("0")}))
	passed := make(chan bool)
	for range 2 {
		go func() {
			passed <- must(c.AwaitBarrierWithResponse(ctx, "start", &AwaitBarrierParams{Count: 2})).JSON200.Passed
		}()
	}
	fmt.Println("barrier:", alone.JSON409.Missing, <-passed, <-passed)
}

func lock() {
	held := must(c.AcquireLockWithTextBodyWithResponse(ctx, "nightly", &AcquireLockParams{Ttl: new("60")}, "host-a")).JSON201
	refused := must(c.AcquireLockWithTextBodyWithResponse(ctx, "nightly", nil, "host-b")).JSON409
	fenced := func() int {
		return must(c.BatchWithResponse(ctx, nil, BatchRequest{Ops: []BatchOp{held.Check}})).StatusCode()
	}
	before := fenced()
	must(c.ReleaseLockWithResponse(ctx, "nightly", held.Id))
	fmt.Println("lock:", *refused.Holders[0].Value, before, fenced())
}

func work() {
	for range 2 { // the repeat adds nothing
		must(c.AddJobWithTextBodyWithResponse(ctx, "mail", &AddJobParams{IdempotencyKey: new("ada")}, "welcome ada"))
	}
	claim := must(c.ClaimJobWithResponse(ctx, "mail", &ClaimJobParams{Ttl: new("60"), Wait: new(true)})).JSON201
	finished := must(c.FinishJobWithResponse(ctx, "mail", claim.Id, nil)).JSON200
	fmt.Println("queue:", *claim.Value, finished.State, must(c.ClaimJobWithResponse(ctx, "mail", nil)).StatusCode())
}

func elect() {
	own := must(c.CampaignWithTextBodyWithResponse(ctx, "scheduler", &CampaignParams{Ttl: new("60")}, "host-a")).JSON201
	leader := must(c.GetElectionWithResponse(ctx, "scheduler", nil)).JSON200.Leader
	must(c.ResignWithResponse(ctx, "scheduler", own.Id))
	next := must(c.GetElectionWithResponse(ctx, "scheduler", &GetElectionParams{Wait: new(true), Token: &leader.Token})).JSON200.Leader
	fmt.Println("election:", *leader.Value, next, must(c.RenewLeadershipWithResponse(ctx, "scheduler", own.Id, nil)).StatusCode())
}
