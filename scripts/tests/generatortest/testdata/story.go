// The story of story_test.go, with the client of openapi-generator's target go.
// Go reads the CA certificate from SSL_CERT_FILE.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"

	witan "github.com/GIT_USER_ID/GIT_REPO_ID"
)

const value = "a&b=c+d 100%\n第二行"

var (
	ctx = context.Background()
	api *witan.WitanAPIService
)

func main() {
	config := witan.NewConfiguration()
	config.Servers = witan.ServerConfigurations{{URL: os.Getenv("WITANCTL_ENDPOINTS")}}
	api = witan.NewAPIClient(config).WitanAPI
	if user := os.Getenv("WITANCTL_USERNAME"); user != "" {
		ctx = context.WithValue(ctx, witan.ContextBasicAuth, witan.BasicAuth{UserName: user, Password: os.Getenv("WITANCTL_PASSWORD")})
	}
	for _, chapter := range []func(){names, conditions, follow, settings, services, locks, elections, queues, topics} {
		chapter()
	}
}

func ok[T any](result T, _ *http.Response, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

// failure returns the status and the error code of a call that must fail.
func failure(_ any, response *http.Response, err error) string {
	return fmt.Sprint(response.StatusCode, err.(*witan.GenericOpenAPIError).Model().(witan.Error).ErrorCode)
}

func set(key, value string) witan.BatchOp {
	return witan.BatchOp{Op: witan.SET, Key: key, Value: &value}
}

func attempt(ops ...witan.BatchOp) (*witan.BatchResult, *http.Response, error) {
	return api.Batch(ctx).BatchRequest(witan.BatchRequest{Ops: ops}).Execute()
}

func write(ops ...witan.BatchOp) witan.Event {
	return ok(attempt(ops...)).Events[0]
}

func field(text, name string) string {
	var fields map[string]string
	if err := json.Unmarshal([]byte(text), &fields); err != nil {
		panic(err)
	}
	return fields[name]
}

func names() {
	for _, name := range []string{"app/db/host", "app/a b", "app/a+b", "app/100%", "app/%41?#", "app/颜色"} {
		write(set(name, value))
		node := ok(api.GetKey(ctx, name).Execute()).Node
		fmt.Println("get:", node.GetKey(), node.GetValue())
	}
	var keys []string
	for _, node := range ok(api.GetKey(ctx, "app").Execute()).Node.Nodes {
		keys = append(keys, node.GetKey())
	}
	fmt.Println("list:", strings.Join(keys, ","))
	const old = "app/old +%颜色"
	write(set(old, value))
	fmt.Println("delete:", ok(api.DeleteKey(ctx, old).Execute()).Node.GetKey())
	fmt.Println("missing:", failure(api.GetKey(ctx, old).Execute()))
}

func conditions() {
	const key = "guarded"
	text := witan.PtrString
	node := write(witan.BatchOp{Op: witan.CREATE, Key: key, Value: text("first"), Ttl: witan.PtrInt64(600)}).Node
	fmt.Println("ttl:", node.GetTtl() > 0, node.Expiration.Year() > 2000)
	fmt.Println("exists:", failure(attempt(witan.BatchOp{Op: witan.CREATE, Key: key, Value: text("again")})))
	swap := write(witan.BatchOp{Op: witan.COMPARE_AND_SWAP, Key: key, Value: text("second"), PrevIndex: node.ModifiedIndex})
	fmt.Println("swap:", swap.PrevNode.GetValue(), swap.Node.GetValue())
	fmt.Println("conflict:", failure(attempt(witan.BatchOp{Op: witan.COMPARE_AND_SWAP, Key: key, Value: text("third"), PrevValue: text("first")})))
}

func follow() {
	poll := api.GetEvents(ctx).Prefix("/followed").Wait(true)
	index := write(set("followed/a", "zero")).Node.GetModifiedIndex()
	idle := ok(poll.Since(index + 1).Timeout("100ms").Execute())
	write(set("followed/a", "one"), set("followed/b", "two"))
	var seen []string
	for _, event := range ok(poll.Since(idle.Index + 1).Timeout("30s").Execute()).Events {
		seen = append(seen, event.Node.GetValue())
	}
	fmt.Println("follow:", len(idle.Events), strings.Join(seen, ","))
}

func settings() {
	put, get := api.PutSettings(ctx, "config/web"), api.GetSettings(ctx, "config/web")
	ok(put.RequestBody(map[string]any{"color": "blue", "db": map[string]any{"port": 5432}}).Execute())
	first := ok(get.Execute())
	same := ok(get.Wait(true).View(first.View).Timeout("100ms").Execute())
	ok(put.RequestBody(map[string]any{"color": "green"}).Execute())
	changed := ok(get.Wait(true).View(same.View).Timeout("30s").Execute())
	fmt.Println("settings:", first.Values["db/port"], same.Values["color"], changed.Values["color"])
}

func services() {
	tags := []string{"canary", "eu"}
	var registration, drain witan.InstanceFields
	registration.SetAddress("10.0.0.5:8080")
	registration.SetTags(tags)
	ok(api.RegisterInstance(ctx, "web", "a").InstanceFields(registration).Ttl("10m").Execute())
	drain.SetWeight(0)
	ok(api.UpdateInstance(ctx, "web", "a").InstanceFields(drain).Execute())
	instance := ok(api.GetService(ctx, "web").Tag(tags).Execute()).Instances[0]
	fmt.Println("service:", instance.Host, instance.Port, instance.Weight, strings.Join(instance.Tags, ","))
}

func locks() {
	const name = "a b+c"
	holder := ok(api.AcquireLock(ctx, name).Ttl("10m").Execute())
	_, refused, err := api.AcquireLock(ctx, name).Ttl("10m").Execute()
	conflict := err.(*witan.GenericOpenAPIError).Model().(witan.LockConflict)
	write(holder.Check, set("fenced", "held"))
	renewed := ok(api.RenewLock(ctx, name, holder.Id).Execute())
	ok(api.ReleaseLock(ctx, name, renewed.Id).Execute())
	lock := ok(api.GetLock(ctx, name).Execute())
	fmt.Println("lock:", lock.Name, refused.StatusCode, len(conflict.Holders), lock.HolderCount)
	fmt.Println("fenced:", failure(attempt(holder.Check, set("fenced", "lost"))))
}

func elections() {
	vacant := ok(api.GetElection(ctx, "scheduler").Execute()).Leader.Get() == nil
	ok(api.Campaign(ctx, "scheduler").RequestBody(map[string]any{"host": "host-a"}).Ttl("10m").Execute())
	leader := ok(api.GetElection(ctx, "scheduler").Execute()).Leader.Get()
	fmt.Println("election:", vacant, field(leader.GetValue(), "host"))
}

func queues() {
	add := api.AddJobs(ctx, "mail").NewJobs(witan.NewJobs{Jobs: []witan.JobInput{{Value: witan.PtrString(value)}}}).IdempotencyKey("once")
	ok(add.Execute())
	ok(add.Execute())
	claim := ok(api.ClaimJobs(ctx, "mail").Count(1).Ttl("10m").Execute()).Claims[0]
	finished := ok(api.FinishJob(ctx, "mail", claim.Id).Execute())
	fmt.Println("job:", claim.GetValue(), finished.State, ok(api.ClaimJobs(ctx, "mail").Count(1).Execute()) == nil)
}

func topics() {
	ok(api.PublishMessage(ctx, "deploys").RequestBody(map[string]any{"text": value}).Execute())
	fmt.Println("topic:", field(ok(api.ReadMessages(ctx, "deploys").Execute()).Messages[0].GetValue(), "text"))
}
