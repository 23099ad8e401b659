package releasetest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordDrains saves a directory with a drained host, which has one instance that runs and one that is down.
func recordDrains(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, 1)
	start(t, m)
	const ttl = "?ttl=300000000" // the routes allow ten years
	for _, w := range [][2]string{
		{"/services/web/drained" + ttl, `{"address":"192.0.2.1:80","weight":5}`},
		{"/services/web/down" + ttl, `{"address":"192.0.2.1:81","weight":7,"meta":{"zone":"a"}}`},
		{"/services/web/serving" + ttl, "192.0.2.2:80"},
		{"/services/web/down/down", `{"reason":"disk full"}`},
		{"/drains/192.0.2.1", `{"reason":"new kernel"}`},
		{"/keys/services/web/_down/down" + ttl, "refresh=true&prevExist=true"}, // the record would expire after a day
	} {
		succeed(t, m, "PUT", "/v2"+w[0], w[1])
	}
	save(t, r.file("drains.txt"), downAndDrained(t, m))
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("drains.tar.zst"))
}

// listingView names a listing for long polls, and differs with each start of the member.
var listingView = regexp.MustCompile(`"index":\d+,"view":"[^"]*",`)

// downAndDrained returns the records that recordDrains made, and what the service's route makes of them.
func downAndDrained(t *testing.T, m *procs.Member) string {
	t.Helper()
	return ask(t, m, "", "/v2/keys/services/web/_down/down") +
		ask(t, m, "", "/v2/keys/services/_drained/192.0.2.1") +
		listingView.ReplaceAllString(ask(t, m, "", "/v2/services/web?down=true"), "")
}

func TestDownInstancesAndDrainedHosts(t *testing.T) {
	eachRelease(t, "drains", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("drains.tar.zst"), m.DataDir)
		start(t, m)
		expect(t, r.file("drains.txt"), downAndDrained(t, m))

		// The drain still applies to new instances, and its end brings back the weights that the release held back.
		for _, q := range [][4]string{
			{"PUT", "/services/web/new?ttl=1h", "192.0.2.1:82", `"weight":0`},
			{"PUT", "/services/web/down?ttl=1h", `{"address":"192.0.2.1:81","weight":7}`, `"weight":0`},
			{"DELETE", "/drains/192.0.2.1", "", `"reason":"new kernel"`},
			{"GET", "/services/web/drained", "", `"weight":5`},
			{"GET", "/services/web/down", "", `"weight":7`},
			{"GET", "/services/web?down=true", "", `"drains":[]`},
		} {
			if answer := succeed(t, m, q[0], "/v2"+q[1], q[2]); !strings.Contains(answer, q[3]) {
				t.Errorf("%s %s: %s lacks %s", q[0], q[1], answer, q[3])
			}
		}
	})
}
