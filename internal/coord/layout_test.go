package coord

import (
	"strings"
	"testing"
	"time"
)

func TestFitsLayout(t *testing.T) {
	expand := strings.NewReplacer("ID", ID(7), "LEASE", newID(time.Minute))
	for want, keys := range map[bool]string{
		true: `/queues/q/jobs/ID /queues/q/jobs/any /queues/team/q/claims/any /queues/q/tries/any /queues/q/failed/any
			/queues/q/failed/_reasons/any /queues/q/delayed/_id /queues/q/delayed/1_0_any /queues/q/jobs/_skip /queues/q/_sweep
			/queues/q/_requests/r /queues/jobs/jobs/any /queues/jobs/ID /queues/q/ID /queues/team/q/ID /queues/ID
			/topics/t/ID /topics/team/t/ID /topics/t/_last /topics/t/_links/ID /topics/t/_skip /topics/t/_requests/r
			/topics/t/_subscribers/s/position /topics/t/_subscribers/s/lock/LEASE
			/locks/l/LEASE /locks/l/LEASE.limit-3 /locks/l/_requests/r /locks/_sweep /elections/e/LEASE
			/barriers/b/LEASE.count-2 /barriers/b/passed /barriers/team/b/open`,
		false: `/queues /queues/limit /queues/q/limit /queues/q/jobs /queues/q/jobs/dir/key /queues/q/7 /queues/ID/limit /queues/q/_owner
			/topics /topics/t/partitions /topics/t/7 /topics/t/position /topics/t/jobs/any /topics/t/_config/key /topics/ID/partitions
			/locks/timeout /locks/l/open /elections/e/priority /barriers/b/count /app/jobs/ID /app/_sweep /queues2/q/jobs/ID`,
	} {
		for key := range strings.FieldsSeq(expand.Replace(keys)) {
			if FitsLayout(key) != want {
				t.Errorf("FitsLayout(%s) is not %t", key, want)
			}
		}
	}
}
