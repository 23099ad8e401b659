package agedtest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	settings  = 20
	instances = 5
	devices   = 1000
)

// ReportsPerBatch is the number of events that one call of Application.Report adds.
const ReportsPerBatch = 100

// Application is the workload of a typical user of the cluster. "make lived-in" runs it too.
type Application struct {
	Client         *http.Client
	Dir            string // contains its settings and its status key, in both APIs
	Service, Queue string
	Lock           string // empty if it uses no lock
}

// Task is something that an Application does about once a second. Calls of one Task must not overlap.
type Task struct {
	Name string
	Do   func(ctx context.Context, member string, round int) error
}

// Tasks returns a new set of the application's tasks.
func (a Application) Tasks() []Task {
	tasks := []Task{
		{"status in v2", a.statusV2}, {"status in v3", a.statusV3},
		{"instances", a.renewInstance}, {"lease", a.leaseHolder()}, {"jobs", a.passJob},
	}
	if a.Lock != "" {
		tasks = append(tasks, Task{"lock", a.passLock})
	}
	return tasks
}

// WriteSettings writes the keys under Dir/settings, which never change afterwards.
func (a Application) WriteSettings(ctx context.Context, member string) error {
	for i := range settings {
		key := fmt.Sprint(a.Dir, "/settings/option-", i)
		if err := cmp.Or(a.put(ctx, member+"/v2/keys"+key+"?value=on", ""), a.put(ctx, member+"/v3/keys/"+key, "on")); err != nil {
			return err
		}
	}
	return nil
}

// Report writes a batch of reports under /devices, numbered from first.
func (a Application) Report(ctx context.Context, member string, first int) error {
	ops := make([]string, ReportsPerBatch)
	for i := range ops {
		ops[i] = fmt.Sprintf(`{"op":"set","key":"/devices/%d","value":"{\"report\":%d}"}`, (first+i)%devices, first+i)
	}
	return a.post(ctx, member+"/v2/batch", `{"ops":[`+strings.Join(ops, ",")+`]}`, nil)
}

func (a Application) put(ctx context.Context, url, body string) error {
	return Send(ctx, a.Client, http.MethodPut, url, body, nil)
}

func (a Application) post(ctx context.Context, url, body string, into any) error {
	return Send(ctx, a.Client, http.MethodPost, url, body, into)
}

func (a Application) statusV2(ctx context.Context, member string, _ int) error {
	return a.put(ctx, member+"/v2/keys"+a.Dir+"/status?value="+time.Now().UTC().Format(time.RFC3339), "")
}

func (a Application) statusV3(ctx context.Context, member string, _ int) error {
	return a.put(ctx, member+"/v3/keys/"+a.Dir+"/status", time.Now().UTC().Format(time.RFC3339))
}

func (a Application) renewInstance(ctx context.Context, member string, round int) error {
	i := round%instances + 1
	return a.put(ctx, fmt.Sprintf("%s/v2/services/%s/web-%d?ttl=15", member, a.Service, i), fmt.Sprintf("192.0.2.%d:8080", i))
}

// leaseHolder keeps the v3 key Dir/leader on a lease, and takes a new lease if that has ended.
func (a Application) leaseHolder() func(context.Context, string, int) error {
	var held string
	return func(ctx context.Context, member string, _ int) error {
		if held != "" {
			var renewed struct{ Result struct{ TTL string } }
			if err := a.post(ctx, member+"/v3/lease/keepalive", `{"ID":"`+held+`"}`, &renewed); err != nil || renewed.Result.TTL != "" {
				return err
			}
		}
		var lease struct{ ID string }
		if err := a.post(ctx, member+"/v3/lease/grant", `{"TTL":15}`, &lease); err != nil {
			return err
		}
		if err := a.put(ctx, member+"/v3/keys/"+a.Dir+"/leader?lease="+lease.ID, "web-1"); err != nil {
			return err
		}
		held = lease.ID
		return nil
	}
}

// passJob adds a job, and finishes the oldest.
func (a Application) passJob(ctx context.Context, member string, round int) error {
	queue := member + "/v2/queues/" + a.Queue
	if err := a.post(ctx, queue+"/jobs", fmt.Sprint("order ", round), nil); err != nil {
		return err
	}
	var claim struct{ ID string }
	if err := a.post(ctx, queue+"/claims", "", &claim); err != nil {
		return err
	}
	return Send(ctx, a.Client, http.MethodDelete, queue+"/claims/"+claim.ID, "", nil)
}

// passLock acquires the lock and releases it.
func (a Application) passLock(ctx context.Context, member string, _ int) error {
	lock := member + "/v2/locks/" + a.Lock
	var lease struct{ ID string }
	if err := a.post(ctx, lock, "web-1", &lease); err != nil {
		return err
	}
	return Send(ctx, a.Client, http.MethodDelete, lock+"/"+lease.ID, "", nil)
}

// Send makes a request, and fails unless the status is 2xx. It decodes the response, unless into is nil.
func Send(ctx context.Context, c *http.Client, method, url, body string, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	if strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/json")
	} else if strings.HasPrefix(body, "value=") {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s: %.300s", method, req.URL.Redacted(), resp.Status, strings.TrimSpace(string(text)))
	}
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(text, into)
}
