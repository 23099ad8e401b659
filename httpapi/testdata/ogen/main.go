// This program calls a member through the client that ogen generates into the same package.
// testOgen copies the directory, generates the client, and compares the output.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"reflect"
	"regexp"
	"strings"

	"github.com/ogen-go/ogen/ogenerrors"
)

// name is the name of each key, service, election and queue.
const name = "ogen"

var ctx = context.Background()

func main() {
	c := as[*Client](NewClient(os.Args[1], guest{}))
	readAll(c)
	keys(c)
	uses(c)
	readAll(c)
}

func keys(c *Client) {
	missing := as[*GetKeyNotFound](c.GetKey(ctx, GetKeyParams{Key: name}))
	as[*SetKeyCreated](c.SetKey(ctx, NewOptSetKeyReq(SetKeyReq{Value: NewOptString("a&b")}), SetKeyParams{Key: name + "/color"}))
	event := as[*EventHeaders](c.GetKey(ctx, GetKeyParams{Key: name + "/color"}))
	fmt.Println("v2:", missing.Response.ErrorCode, event.Response.Node.Value.Value.Value)

	as[*PutFlatKeyCreated](c.PutFlatKey(ctx, &PutFlatKeyReqTextPlain{Data: strings.NewReader("blue")}, PutFlatKeyParams{Key: name}))
	value := as[*FlatValueTextPlainHeaders](c.GetFlatKey(ctx, GetFlatKeyParams{Key: name}))
	page := as[*FlatResultHeaders](c.GetFlatKeys(ctx, GetFlatKeysParams{Key: NewOptString(name), Prefix: NewOptBool(true)}))
	found := as[*V3RangeResponse](c.V3Range(ctx, NewOptV3RangeRequest(V3RangeRequest{Key: []byte(name)})))
	fmt.Printf("v3: %s %s %s\n", as[[]byte](io.ReadAll(value.Response)), page.Response.Kvs[0].Value.Value, found.Kvs[0].Value)
}

func uses(c *Client) {
	address := &RegisterInstanceReqTextPlain{Data: strings.NewReader("10.0.0.5:80")}
	as[*RegisterInstanceCreatedHeaders](c.RegisterInstance(ctx, address, RegisterInstanceParams{Name: name, ID: name}))
	service := as[*GetServiceOKHeaders](c.GetService(ctx, GetServiceParams{Name: name}))
	fmt.Println("discovery:", service.Response.ServiceInstances.Instances[0].Host)

	before := as[*ElectionHeaders](c.GetElection(ctx, GetElectionParams{Name: name}))
	as[*AcquiredHeaders](c.Campaign(ctx, &CampaignReqTextPlain{Data: strings.NewReader("host-a")}, CampaignParams{Name: name}))
	after := as[*ElectionHeaders](c.GetElection(ctx, GetElectionParams{Name: name}))
	fmt.Println("election:", before.Response.Leader.Null, after.Response.Leader.Value.Value.Value)

	as[*AddJobCreatedHeaders](c.AddJob(ctx, &AddJobReqTextPlain{Data: strings.NewReader("welcome ada")}, AddJobParams{Name: name}))
	claim := as[*ClaimHeaders](c.ClaimJob(ctx, ClaimJobParams{Name: name}))
	as[*ClaimJobNoContent](c.ClaimJob(ctx, ClaimJobParams{Name: name}))
	fmt.Println("queue:", claim.Response.Value.Value)
}

// readAll makes every read, with name for each required text, and prints those whose response ogen cannot decode.
func readAll(c *Client) {
	reads := regexp.MustCompile(`^(Get|List|Read|Search)|^(V3)?Whoami$`)
	skipped := regexp.MustCompile(`^GetTraffic$|Redirect$`) // the first takes seconds, and net/http follows the others
	for method, call := range reflect.ValueOf(c).Methods() {
		if !reads.MatchString(method.Name) || skipped.MatchString(method.Name) {
			continue
		}
		args := []reflect.Value{reflect.ValueOf(ctx)}
		if call.Type().NumIn() > 1 {
			args = append(args, reflect.New(call.Type().In(1)).Elem())
			for _, field := range args[1].Fields() {
				if field.Kind() == reflect.String {
					field.SetString(name)
				}
			}
		}
		if results := call.Call(args); !results[len(results)-1].IsNil() {
			fmt.Println(method.Name, results[len(results)-1])
		}
	}
}

// as ends the program unless a call has returned a T.
func as[T any](result any, err error) T {
	typed, ok := result.(T)
	if err != nil || !ok {
		log.Fatalf("got %T %+[1]v, %v; want %T", result, err, typed)
	}
	return typed
}

// guest sends no credentials.
type guest struct{}

func (guest) Basic(context.Context, OperationName) (Basic, error) {
	return Basic{}, ogenerrors.ErrSkipClientSecurity
}

func (guest) Token(context.Context, OperationName) (Token, error) {
	return Token{}, ogenerrors.ErrSkipClientSecurity
}
