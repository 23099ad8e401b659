package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
)

const (
	batchRoute = "/v2/queues/" + sharedName + "/batch"
	jobsAtOnce = 32
)

// perJob returns m with the cost and the rate of a job, where each operation has n jobs. The latency stays that of all n.
func perJob(n int, m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		s, err := m(ctx, t, u)
		s.Cost, s.Busiest, s.Rate = s.Cost/float64(n), s.Busiest/float64(n), s.Rate*float64(n)
		return s, err
	}
}

// passJobBatch adds jobsAtOnce jobs to the shared queue, then claims and finishes as many.
func passJobBatch(c *client, value string) error {
	jobs := strings.Repeat(`,{"value":"`+value+`"}`, jobsAtOnce)
	if err := c.postJSON(batchRoute+"/jobs", `{"jobs":[`+jobs[1:]+`]}`, nil); err != nil {
		return err
	}
	for left := jobsAtOnce; left > 0; {
		var got struct {
			Claims []struct{ ID string }
			Lost   []string
		}
		if err := c.postJSON(fmt.Sprint(batchRoute, "/claims", waitQuery, "&count=", left), "", &got); err != nil {
			return err
		}
		var ids []string
		for _, claim := range got.Claims {
			ids = append(ids, claim.ID)
		}
		if err := c.postJSON(batchRoute+"/finish", `{"ids":["`+strings.Join(ids, `","`)+`"]}`, &got); err != nil {
			return err
		}
		if len(got.Lost) > 0 {
			return fmt.Errorf("the claims %v were lost", got.Lost)
		}
		left -= len(ids)
	}
	return nil
}

// postJSON sends a POST, and decodes the response into result unless that is nil.
func (c *client) postJSON(target, body string, result any) error {
	response, err := c.call(request{bytes: encode(c.conn, "POST "+target, "application/json", body)})
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(response, result)
}
