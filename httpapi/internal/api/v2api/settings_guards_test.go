package v2api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestPutSettingsNoticesAddedKeys(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{Groups: 4}, httpapi.Config{})
		poll.Until(t, "the version has risen", func() bool { return s.Status().Upgrade.Cluster == formats.Cluster })
		view := s.Settings("PUT", "/d", `{"a":0}`, 200, "").View
		s.Interfere("/d/blue=1")
		s.Settings("PUT", "/d?view="+view, `{"a":0,"green":1}`, 412, "")

		s.Interfere("/d/red=1")
		s.Settings("PUT", "/d?prune=true", `{"l":[1]}`, 200, `"/d/red","action":"remove"`)
		s.Interfere("/d/l/1=mallory")
		view = s.Settings("PUT", "/d", `{"l":[2]}`, 200, `"/d/l/1","action":"remove"`).View

		// Neither a key that a merge does not rely on, nor one that the view omits, can starve a request.
		s.BeforeWrite = func() error {
			s.Write("/d/_busy=1")
			return nil
		}
		s.Settings("PUT", "/d?view="+view, `{"l":[3]}`, 200, "")
		s.Settings("PUT", "/d", `{"l":[4]}`, 200, "")

		const check = `{"op":"checkDir","key":"/%s"}`
		batch := func(status int, text string, ops ...string) {
			apitest.Expect(t, s.Address, "POST /v2/batch", `{"ops":[`+strings.Join(ops, ",")+`]}`, status, text)
		}
		batch(200, "", fmt.Sprintf(check, "missing"))
		batch(412, "has 2 keys", fmt.Sprintf(check, "d"))
		batch(400, "several groups", fmt.Sprintf(check, ""))
		batch(400, "must come before", `{"op":"set","key":"/e/k"}`, fmt.Sprintf(check, "e"))
	})
}

func TestCheckDirWaitsForItsClusterVersion(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion = formats.ClusterForget
		c.Restart(0)
		a := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		apitest.Expect(t, a, "POST /v2/batch", `{"ops":[{"op":"checkDir","key":"/d"}]}`, 400, "needs cluster version 6")
		apitest.Expect(t, a, "PUT /v2/settings/d?prune=true", `{"a":[1]}`, 200, `"/d/a/0"`)
	})
}
