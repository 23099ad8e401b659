package usesapi_test

import (
	"encoding/json"
	"net/http"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/usesapi"
)

// The generator selects operations by their tags, and this test by their paths.
func TestNoOperationIsMissing(t *testing.T) {
	var document struct {
		Paths map[string]map[string]any
	}
	if err := json.Unmarshal([]byte(openapi.JSON()), &document); err != nil {
		t.Fatal(err)
	}
	calls := map[string]bool{}
	for m := range reflect.TypeFor[*usesapi.Client]().Methods() {
		calls[strings.ToLower(strings.TrimSuffix(m.Name, "WithBody"))] = true
	}
	ofUses, count := regexp.MustCompile(`^/v2/(services|locks|elections|barriers|queues|topics)\b`), 0
	for path, item := range document.Paths {
		for method, value := range item {
			operation, _ := value.(map[string]any)
			if id, ok := operation["operationId"].(string); ok && ofUses.MatchString(path) {
				if count++; !calls[strings.ToLower(id)] {
					t.Errorf("%s %s has no call; run go generate ./openapi/client/usesapi", method, path)
				}
			}
		}
	}
	if count < 53 {
		t.Errorf("the document has only %d operations of the uses", count)
	}
}

// TestInterfaceCanGrow checks the promise of the package comment for every type that a call reaches.
func TestInterfaceCanGrow(t *testing.T) {
	root := reflect.TypeFor[*usesapi.ClientWithResponses]()
	seen := map[reflect.Type]bool{reflect.TypeFor[usesapi.HttpRequestDoer](): true}
	var check func(reflect.Type)
	check = func(typ reflect.Type) {
		if seen[typ] || typ.Name() != "" && typ.PkgPath() != root.Elem().PkgPath() {
			return
		}
		seen[typ] = true
		switch kind := typ.Kind(); {
		case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Map:
			check(typ.Elem())
		case kind == reflect.Interface && typ.NumMethod() > 0:
			t.Errorf("%s cannot get a method", typ)
		case kind == reflect.Struct:
			if typ.Name() == "" || typ.Comparable() {
				t.Errorf("%s cannot get a field", typ)
			}
			for field := range typ.Fields() {
				check(field.Type)
			}
		}
	}
	for m := range root.Methods() {
		if !strings.Contains(m.Type.String(), "Params,") {
			t.Errorf("%s cannot get a parameter", m.Name)
		}
		for in := range m.Type.Ins() {
			check(in)
		}
		check(m.Type.Out(0))
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestAgainstAMember(t *testing.T) {
	// The first endpoint is down.
	c := must(client.New(client.Config{Endpoints: []string{binaries.FreeAddr(t), binaries.Start(t).URL}}))
	defer c.Close()
	u, ctx := must(usesapi.NewClientWithResponses("/", usesapi.WithHTTPClient(c))), t.Context()
	const name, binary = "50% off?", "M\xfcller\x00"
	ttl := new("10m")
	want := func(what string, got, want any) {
		t.Helper()
		if got != want {
			t.Errorf("%s: got %#v, want %#v", what, got, want)
		}
	}

	must(u.RegisterInstanceWithTextBodyWithResponse(ctx, "web", "a", &usesapi.RegisterInstanceParams{TTL: ttl}, "10.0.0.5:80"))
	must(u.UpdateInstanceWithResponse(ctx, "web", "a", nil, usesapi.InstanceFields{Weight: new(3)}))
	want("weight", must(must(u.GetServiceWithResponse(ctx, "web", nil)).JSON200.AsServiceInstances()).Instances[0].Weight, 3)

	held := must(u.AcquireLockWithTextBodyWithResponse(ctx, name, &usesapi.AcquireLockParams{TTL: ttl}, "a")).JSON201
	want("holder", must(u.AcquireLockWithTextBodyWithResponse(ctx, name, nil, "b")).JSON409.Holders[0].ID, held.ID)
	want("lock", must(u.ListLocksWithResponse(ctx, nil)).JSON200.Locks[0].Name, name)
	want("release", must(u.ReleaseLockWithResponse(ctx, name, held.ID, nil)).StatusCode(), http.StatusOK)

	must(u.CampaignWithTextBodyWithResponse(ctx, name, &usesapi.CampaignParams{TTL: ttl}, "a"))
	want("leader", *must(u.GetElectionWithResponse(ctx, name, nil)).JSON200.Leader.Value, "a")

	alone := &usesapi.AwaitBarrierParams{Count: 2, Name: new("a"), Expect: &[]string{"a", "b"}, Timeout: new("0")}
	want("missing", must(u.AwaitBarrierWithResponse(ctx, name, alone)).JSON409.Missing[0], "b")

	must(u.PublishMessageWithBodyWithResponse(ctx, name, nil, "application/octet-stream", strings.NewReader(binary)))
	want("message", string(*must(u.ReadMessagesWithResponse(ctx, name, nil)).JSON200.Messages[0].ValueBase64), binary)

	must(u.AddJobWithBodyWithResponse(ctx, name, nil, "application/octet-stream", strings.NewReader(binary)))
	raw := must(u.ClaimJobWithResponse(ctx, name, &usesapi.ClaimJobParams{TTL: ttl, Raw: new(true)}))
	want("job", string(raw.Body), binary)
	must(u.FinishJobWithResponse(ctx, name, *raw.Headers201.XWitanClaim, &usesapi.FinishJobParams{Fail: new("bounced")}))
	want("reason", *must(u.ListJobsWithResponse(ctx, name, nil)).JSON200.Jobs[0].Reason, "bounced")

	must(u.AddJobsWithResponse(ctx, name, nil, usesapi.NewJobs{Jobs: []usesapi.NewJob{{Value: new("a")}, {Value: new("b")}}}))
	claims := must(u.ClaimJobsWithResponse(ctx, "urgent", &usesapi.ClaimJobsParams{TTL: ttl, Count: new(2), Also: &[]string{name}})).JSON201.Claims
	must(u.CancelJobWithResponse(ctx, name, claims[1].Job, nil))
	finished := must(u.FinishJobsWithResponse(ctx, name, nil, usesapi.ClaimIDs{Ids: []string{claims[0].ID, claims[1].ID}}))
	want("lost", strings.Join(finished.JSON200.Lost, " "), claims[1].ID)
}
