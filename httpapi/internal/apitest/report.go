package apitest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// AwaitReport asks for reports until the states of the members and the findings contain all of want.
func AwaitReport(t *testing.T, address, user string, want ...string) (report doctor.Report, text string) {
	t.Helper()
	var headers []string
	if user != "" {
		headers = []string{"Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(user))}
	}
	defer func() { t.Logf("the last report: %s", text) }()
	poll.Until(t, fmt.Sprintf("a report with %q", want), func() bool {
		resp, body := Request(t, address, "GET", "/v2/cluster", "", headers...)
		report = doctor.Report{}
		if err := json.Unmarshal([]byte(body), &report); err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("status %d: %s", resp.StatusCode, body)
		}
		text = fmt.Sprintf("quorum=%t", report.Quorum.OK)
		for _, m := range report.Members {
			text += " " + m.Name + "=" + m.State
		}
		text += fmt.Sprint(" ", report.Quorum.Reason, report.Findings)
		for _, part := range want {
			if !strings.Contains(text, part) {
				return false
			}
		}
		return true
	})
	return report, text
}
