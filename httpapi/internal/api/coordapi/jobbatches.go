package coordapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/util/jsonbody"
)

// readBatch returns the items of a body such as {"ids":[…]}, whatever its Content-Type. example shows an item.
func readBatch[T any](c *call, field, example string) (items []T, _ error) {
	body := httpserver.ReceivedBody(c.r)
	if limit := c.server.config.MaxBatchBytes; len(body) > limit {
		return nil, apierror.Newf(apierror.TooLarge, "the batch is %d bytes, more than --max-batch-bytes %d allows", len(body), limit)
	}
	c.bodyRead = true
	for item, err := range jsonbody.Items[T](body, field) {
		switch {
		case errors.Is(err, jsonbody.ErrNotList), len(items) == coord.MaxBatch:
			return nil, invalid(fmt.Sprintf("the body must be {%q:[%s]} with from 1 to %d items; options belong in the query", field, example, coord.MaxBatch))
		case errors.Is(err, jsonbody.ErrNotUnicode):
			return nil, invalid(fmt.Sprintf(`%s[%d]: %v; send a binary job as "valueBase64"`, field, len(items), err))
		case err != nil:
			return nil, invalid(fmt.Sprintf("%s[%d] must be like %s: %.100v", field, len(items), example, err))
		}
		items = append(items, item)
	}
	return items, nil
}

func (p *producers) addJobs(c *call) error {
	jobs, err := readBatch[value](c, "jobs", `{"value":"text"}`)
	if err != nil {
		return err
	}
	values := make([]string, len(jobs))
	for i, j := range jobs {
		if (j.Text == nil) == (j.Bytes == nil) {
			return invalid(fmt.Sprintf(`jobs[%d] must have either "value" or "valueBase64"`, i))
		}
		if values[i] = string(j.Bytes); j.Text != nil {
			values[i] = *j.Text
		}
		if limit := c.server.config.MaxValueBytes; len(values[i]) > limit {
			return apierror.Newf(apierror.TooLarge, "jobs[%d] is %d bytes, more than --max-value-bytes %d allows", i, len(values[i]), limit)
		}
	}
	ids, err := p.push(c, values...)
	if err != nil {
		return err
	}
	added := make([]item, len(ids))
	for i, id := range ids {
		added[i].ID = id
	}
	return c.respond(http.StatusCreated, map[string]any{"jobs": added})
}

// defaultClaims is how many jobs a batch claims without the option count.
const defaultClaims = 10

func claimJobs(c *call) error {
	jobs, err := c.takeJobs(c.number("count", defaultClaims, coord.MaxBatch))
	if jobs == nil {
		return err
	}
	claims := make([]claim, len(jobs))
	for i, j := range jobs {
		claims[i] = claimWithValue(j)
	}
	return c.respond(http.StatusCreated, map[string]any{"claims": claims})
}

func finishJobs(c *call) error {
	q := c.queue()
	q.Once = c.once()
	return c.changeClaims(q, coord.Claims.Finish)
}

func renewClaims(c *call) error {
	q := c.queue()
	q.TTL = c.ttl()
	return c.changeClaims(q, coord.Claims.Renew)
}

// changeClaims applies change to the claims in the body, and responds with those that are lost.
func (c *call) changeClaims(q coord.Queue, change func(coord.Claims, context.Context) ([]string, error)) error {
	ids, err := readBatch[string](c, "ids", `"ID"`)
	if err != nil {
		return err
	}
	claims, err := q.ClaimsOf(ids)
	if err != nil {
		c.fail(`%v: send the "id" of each claim, and not that of its job`, err)
	}
	if err := c.begin(); err != nil {
		return err
	}
	lost, err := change(claims, c.ctx)
	if err != nil {
		return err
	}
	return c.respond(http.StatusOK, map[string]any{"lost": lost})
}
