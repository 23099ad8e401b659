package offline_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

func TestSurveyFindsLastWrite(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Groups: 2})
		var want time.Time
		for i, api := range []string{"none", "v2", "v3", "v2"} {
			switch c.Restart(0); api {
			case "v2":
				want = time.Now()
				if _, err := c.Nodes[0].Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(fmt.Sprint("/", i)), Time: want.UnixMilli()}, 0); err != nil {
					t.Fatal(err)
				}
			case "v3":
				want = time.Now()
				nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", "v", 0)
			}
			time.Sleep(3 * time.Second)
			c.Stop(0)
			found, err := offline.Survey(t.Context(), c.Config(0).Offline(), []string{c.Config(0).DataDir})
			if err != nil || found[0].LastWrite.Sub(want).Abs() > time.Second {
				t.Fatalf("%s: found %+v, %v; want %v", api, found, err, want)
			}
		}
	})
}
