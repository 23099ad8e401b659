package doctor

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"
)

func TestTrafficLeavesOutWaitsAndPolls(t *testing.T) {
	var scrape strings.Builder
	for labels, count := range map[string]int{
		`code="200",method="GET",route="/v2/keys"`:         1,
		`code="200",method="POST",route="/v3/kv/range"`:    2,
		`grpc_code="OK",grpc_method="Range"`:               4,
		`code="201",method="PUT",route="/v3/keys"`:         10,
		`code="503",method="POST",route="/v2/batch"`:       20,
		`grpc_code="Unavailable",grpc_method="Txn"`:        40,
		`code="200",method="POST",route="grpc"`:            1000, // the same calls again
		`code="200",method="WATCH",route="/v2/keys"`:       1000,
		`code="200",method="GET",route="/v2/cluster"`:      1000,
		`code="200",method="POST",route="/v3/lock/lock"`:   1000,
		`grpc_code="OK",grpc_method="Watch"`:               1000,
		`grpc_code="Unavailable",grpc_method="Campaign"`:   1000,
		`code="200",method="GET",route="/v2/auth"`:         1000,
		`code="200",method="POST",route="/v3/auth/status"`: 1000,
	} {
		name := "witan_http_request_duration_seconds_bucket"
		if strings.HasPrefix(labels, "grpc") {
			name = "witan_grpc_call_duration_seconds_bucket"
		}
		fmt.Fprintf(&scrape, "%s{%s,le=\"0.5\"} 1\n%[1]s{%[2]s,le=\"10\"} %d\n%[1]s{%[2]s,le=\"+Inf\"} %[3]d\n", name, labels, count)
	}
	want := Traffic{Reads: 7, Writes: 70, Failed: 60, Latency: []Bucket{{0.5, 6}, {10, 77}}}
	if got := trafficOf(scrape.String()); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// answersOf collects from a member that sees a leader in a term, and is ready if there is one.
func answersOf(id, leader string, term int, scrape string) Responses {
	return Collect(func(q Question) Response {
		if q == readyz && leader == "" {
			return Response{Status: http.StatusServiceUnavailable, Body: []byte(`{"reasons":["no leader"]}`)}
		}
		return Response{Status: http.StatusOK, Body: []byte(map[Question]string{
			selfStats:  fmt.Sprintf(`{"id":%q}`, id),
			groupStats: fmt.Sprintf(`{"groups":[{"leader":%q,"term":%d}],"meta":{"leader":"a"}}`, leader, term),
			metrics:    scrape,
		}[q])}
	})
}

func TestExamine(t *testing.T) {
	lost := errors.New("refused")
	list := []Identity{{ID: "a", Name: "a"}, {ID: "b", Name: "b"}, {ID: "c", Name: "c"}, {ID: "d", Name: "d", IsLearner: true}, {ID: "e"}}
	for _, tt := range []struct {
		own, reason, leader string // a's leader, why there is no quorum, and the leader that is reported
		b, c                error
	}{
		{own: "a", leader: "b"}, // the others know a later term
		{own: "a", leader: "a", b: ErrStarting, c: lost},
		{b: lost, c: lost, reason: "a reaches 1 of 3 voting members, and needs 2"},
		{b: ErrStarting, c: lost, reason: "a is not ready: no leader"},
	} {
		r := Examine(t.Context(), "a", list, func(_ context.Context, id string) (Responses, error) {
			if id == "a" {
				return answersOf(id, tt.own, 1, ""), nil
			}
			return answersOf(id, "b", 2, ""), map[string]error{"b": tt.b, "c": tt.c, "d": lost}[id]
		})
		if r.Quorum.OK != (tt.reason == "") || r.Quorum.Reason != tt.reason || r.Groups[0].Leader != tt.leader || r.Groups[1].Name != metaKind {
			t.Errorf("%+v: %+v, groups %+v", tt, r.Quorum, r.Groups)
		}
		if told := strings.Contains(fmt.Sprint(r.Findings), "there is no quorum"); told != errors.Is(tt.b, lost) {
			t.Errorf("%+v: found %v", tt, r.Findings)
		}
	}
}

func TestFiguresOfBackupsAndCertificates(t *testing.T) {
	const scrape = `witan_backup_interval_seconds 60
witan_backup_last_success_timestamp_seconds 1.2e+02
witan_backup_age_seconds +Inf
witan_tls_expiry_timestamp_seconds{kind="ca",side="peer",subject="CN=x"} 60
`
	r := Examine(t.Context(), "a", []Identity{{ID: "a", Name: "a"}}, func(context.Context, string) (Responses, error) {
		return answersOf("a", "a", 1, scrape), nil
	})
	f := r.Members[0].Figures
	if f.Backup.Last.Unix() != 120 || len(f.Certificates) != 1 || f.Certificates[0].Subject != "CN=x" || f.Certificates[0].Expires.Unix() != 60 {
		t.Errorf("backup %+v, certificates %+v", f.Backup, f.Certificates)
	}
}
