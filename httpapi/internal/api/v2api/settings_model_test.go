package v2api_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// settingsModel is the values of a directory, including the hidden ones.
type settingsModel map[string]string

// merged returns the values after a PUT of the document.
func (m settingsModel) merged(document map[string]any, prune, hidden bool) settingsModel {
	next := maps.Clone(m)
	maps.DeleteFunc(next, func(name, _ string) bool {
		shown := hidden || !strings.Contains("/"+name, "/_")
		return prune && shown
	})
	for name, value := range document {
		next.set(name, value)
	}
	return next
}

func (m settingsModel) set(name string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for field, v := range value {
			m.set(name+"/"+field, v)
		}
	case []any:
		inItem := regexp.MustCompile("^" + regexp.QuoteMeta(name) + `/(0|[1-9]\d*)(/|$)`)
		maps.DeleteFunc(m, func(stored, _ string) bool { return inItem.MatchString(stored) })
		for i, item := range value {
			m.set(name+"/"+strconv.Itoa(i), item)
		}
	case nil:
		m[name] = ""
	default:
		m[name] = fmt.Sprint(value)
	}
}

// documentGenerator makes documents in which only list items change between a value and a directory, so that no
// PUT meets a conflict.
type documentGenerator struct{ *rand.Rand }

func (g documentGenerator) scalar() any { return []any{nil, true, 1, "", "x"}[g.IntN(5)] }

func (g documentGenerator) object(depth int) map[string]any {
	fields := map[string]any{}
	for range g.IntN(5) {
		switch name := []string{"a", "7", "_h", "map", "_map", "list", "list", "_list"}[g.IntN(8)]; {
		case !strings.HasSuffix(name, "map") && !strings.HasSuffix(name, "list"):
			fields[name] = g.scalar()
		case depth == 0:
		case strings.HasSuffix(name, "map"):
			fields[name] = g.object(depth - 1)
		case g.IntN(5) == 0: // keys that stand beside the items of a list
			fields[name] = map[string]any{"note": g.scalar(), "01": g.scalar(), "-1": g.scalar()}
		default:
			fields[name] = g.list(depth - 1)
		}
	}
	return fields
}

func (g documentGenerator) list(depth int) []any {
	items := make([]any, []int{0, 1, 2, 3, 12}[g.IntN(5)])
	for i := range items {
		switch kind := g.IntN(4); {
		case kind == 0 && depth > 0:
			items[i] = g.list(depth - 1)
		case kind <= 2:
			items[i] = g.object(depth)
		default:
			items[i] = g.scalar()
		}
	}
	return items
}

// A limited user deploys through a gateway, to an aged and busy member with four key groups.
func TestPutSettingsAgreesWithModel(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{Groups: 4, EventHistory: agedtest.EventHistory}, httpapi.Config{})
		apitest.AddUser(t, s, "ann", "/app/*", "/app/*")
		apitest.EnableAuth(t, s)
		agedtest.Start(t, agedtest.Options{URLs: []string{"http://root:pw@" + s.Address}})
		s.Address = apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+s.Address)
		ann := apitest.Basic("ann:pw")
		expectValues := func(after string, want settingsModel) {
			t.Helper()
			var got settingsModel
			if err := json.Unmarshal(s.Settings("GET", "/app?hidden=true", "", 200, "", ann).Values, &got); err != nil {
				t.Fatal(err)
			}
			if !maps.Equal(got, want) {
				t.Fatalf("after %s, the values are\n%v, want\n%v", after, got, want)
			}
		}

		g := documentGenerator{rand.New(rand.NewPCG(3, 4))}
		model := settingsModel{}
		for range 200 {
			document := g.object(2)
			prune, hidden := g.IntN(4) == 0, g.IntN(4) == 0
			encoded, _ := json.Marshal(document)
			body, target := string(encoded), fmt.Sprintf("/app?prune=%t&hidden=%t", prune, hidden)
			if g.IntN(2) == 0 {
				target += "&view=" + s.Settings("PUT", target+"&dryRun=true", body, 200, "", ann).View
				expectValues("the dry run of "+body, model)
			}
			put := s.Settings("PUT", target, body, 200, "", ann)
			next := model.merged(document, prune, hidden)
			expectValues(target+" "+body, next)
			if put.Index == "0" || g.IntN(3) > 0 {
				model = next
				continue
			}
			s.Expect("POST /v2/undo/app?index="+put.Index.String(), 200, `"complete":true`, ann)
			expectValues("the undo of "+body, model)
		}
	})
}
