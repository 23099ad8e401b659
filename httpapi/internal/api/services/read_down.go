package services

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// This file adds to a listing what Query.Down asks for.

// downDepth is the depth of /services/NAME/_down/ID.
const downDepth = 4

// addDown adds a hidden key to the last service, if it is the record of an instance that would count.
func (c *collector) addDown(e *store.Entry, tree *store.Tree) error {
	key := e.Node.Key
	if e.Node.Dir || key.Depth() != downDepth || !service.IsDownKey(key.String()) {
		return nil
	}
	dir := serviceOf(key)
	inLastService := len(c.Services) > 0 && c.Services[len(c.Services)-1].Name == dir.Name()
	if !inLastService || c.query.Rights.unguarded(dir.Child(key.Name())) {
		return nil
	}
	value, err := valueOf(e, tree)
	if err != nil {
		return err
	}
	record, in, invalid := service.ParseDownRecord(key.Name(), value)
	if invalid != nil || !in.HasTags(c.query.Tags...) {
		return nil
	}
	in.API = c.api
	last := &c.Services[len(c.Services)-1]
	last.Down = append(last.Down, service.Down{Instance: in, Outage: record.Outage})
	if c.query.census != nil { // finishDown frees it
		return nil
	}
	return c.charge(key.String(), value)
}

// finishDown drops the records of instances that have returned by writing their own keys. Run removes those soon.
func (c *collector) finishDown(s *service.Service) {
	s.Down = slices.DeleteFunc(s.Down, func(d service.Down) bool {
		unparsed, exists := c.listed[d.ID]
		_, invalid := service.Parse(d.ID, unparsed)
		return exists && invalid == nil
	})
	clear(c.listed)
	if c.query.census != nil {
		c.query.census.addDown(s.Name, len(s.Down))
		s.Down = nil
	}
}

// addDrains adds the drained hosts, for a reader of all services. Their reasons may concern any of those.
func (c *collector) addDrains(ctx context.Context, src Source) error {
	c.Drains = []service.Drain{}
	if !c.query.Rights.shows(drainedDir) {
		return nil
	}
	a, err := src.Get(ctx, cluster.Read{Key: drainedDir})
	if hasCode(err, store.CodeKeyNotFound, store.CodeNotDir) {
		return nil
	}
	if err != nil || a.Tree == nil {
		return err
	}
	defer a.Tree.Close()
	if _, err := a.Tree.Select(store.Selection{Hidden: true}); err != nil {
		return err
	}
	for {
		e, err := a.Tree.Next()
		if e == nil || err != nil {
			return err
		}
		value, err := valueOf(e, a.Tree)
		if err != nil {
			return err
		}
		drain := service.ParseDrainRecord(e.Node.Key.Name(), value).Drain
		c.Drains = append(c.Drains, drain)
		if err := c.charge(drain.Host, drain.Reason); err != nil {
			return err
		}
	}
}

// markRetired marks the retired ones among the services without instances.
func (c *collector) markRetired(ctx context.Context, src Source) error {
	empty := map[string]*service.Service{}
	for i, s := range c.Services {
		if len(s.Instances) == 0 {
			empty[s.Name] = &c.Services[i]
		}
	}
	if len(empty) == 0 {
		return nil
	}
	return eachRetired(ctx, src, func(name string) {
		if s := empty[name]; s != nil {
			s.Retired = true
		}
	})
}

// valueOf returns the value of the entry that the tree has just returned.
func valueOf(e *store.Entry, tree *store.Tree) (string, error) {
	if e.Large > 0 {
		return tree.Value()
	}
	return e.Node.Value, nil
}
