package drill

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
)

const (
	// mostLost is what the loss of all machines may cost while the archive can be reached.
	mostLost = 10 * time.Second

	archiveDir = "archive"
	counterKey = "/counter" // in both APIs
)

// restoreArchive loses all members amid writes, restores the end of their archive, and measures what it lacks.
func (s *site) restoreArchive(ctx context.Context) error {
	// The length is random, so that the loss comes at any point between two uploads.
	acknowledged, err := s.count(ctx, harness.Between(s.Rand(0), 3*mostLost/2, 5*mostLost/2))
	if err != nil {
		return err
	}
	disaster := time.Now()
	if err := s.rebuild(ctx, s.file(archiveDir), "", "--at", "latest"); err != nil {
		return err
	}
	s.Logf("the cluster serves again after %v", time.Since(disaster).Round(time.Second))
	s.forgetMirrors() // whether they must stop depends on which writes are lost
	m := s.Cluster.Members[0]
	v2, errV2 := output(ctx, s.tools.Witanctl, "--api", "2", "--endpoints", m.Client, "get", counterKey)
	v3, errV3 := getV3(ctx, m, counterKey)
	if err := cmp.Or(errV2, errV3); err != nil {
		return err
	}
	s.checkLoss("v2", v2, acknowledged, disaster)
	s.checkLoss("v3", v3, acknowledged, disaster)
	return s.enter(ctx, s.Config.Binary, "verify", s.file(archiveDir)) // the kill must have left no broken file
}

// count writes 1, 2, 3… to counterKey for the time d, and returns when each number was acknowledged.
func (s *site) count(ctx context.Context, d time.Duration) (acknowledged []time.Time, _ error) {
	for end := time.Now().Add(d); time.Now().Before(end) && harness.Sleep(ctx, 20*time.Millisecond) == nil; {
		n := len(acknowledged) + 1
		m := s.Cluster.Members[n%len(s.Cluster.Members)]
		err := s.await(ctx, func(ctx context.Context) error {
			_, err := send(ctx, http.MethodPut, fmt.Sprintf("%s/v2/keys%s?value=%d", m.Client, counterKey, n), "")
			return cmp.Or(err, putV3(ctx, m, counterKey, strconv.Itoa(n)))
		})
		if err != nil {
			return nil, err
		}
		acknowledged = append(acknowledged, time.Now())
	}
	return acknowledged, ctx.Err()
}

// checkLoss judges the restored counter of one API by the age of the first write that it lacks.
func (s *site) checkLoss(api, counter string, acknowledged []time.Time, disaster time.Time) {
	kept, err := strconv.Atoi(strings.TrimSpace(counter))
	if err != nil || kept > len(acknowledged) {
		s.Report.Violatef("archive", "the counter of %s is %q after %d writes", api, counter, len(acknowledged))
		return
	}
	var lost time.Duration
	if kept < len(acknowledged) {
		lost = disaster.Sub(acknowledged[kept]).Round(time.Millisecond)
	}
	s.Logf("%s has lost the last %v: %d of %d writes", api, lost, len(acknowledged)-kept, len(acknowledged))
	s.Report.Count(api+" writes restored", kept)
	if lost > mostLost {
		s.Report.Violatef("archive", "%s has lost the last %v, and may lose %v", api, lost, mostLost)
	}
}
