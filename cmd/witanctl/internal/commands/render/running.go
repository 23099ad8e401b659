package render

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/internal/service"
)

// memory is what a run knows about a destination. It outlasts a reload of the configuration, so that editing one
// template neither empties another's pool nor loses a reload that is due.
type memory struct {
	installer installer

	// done is closed when the group that got this memory last has ended. Only keepUpdated's goroutine uses the field.
	done chan struct{}

	// These are valid only for the keys that they came from.
	prefix   string
	keys     []string
	pools    pools
	registry *registry
}

// newJobs returns a job for each template, with the memory of its destination.
func (t *templateRun) newJobs(space kvclient.Client, resources []resource) (jobs []*job) {
	seen := map[string]int{} // several templates may write to one stream
	for _, r := range resources {
		dest := r.realDest()
		seen[dest]++
		id := fmt.Sprint(seen[dest], " ", dest)
		if t.memories[id] == nil {
			t.memories[id] = &memory{installer: installer{app: t.app, timeout: t.commandTimeout}}
		}
		jobs = append(jobs, &job{resource: r, memory: t.memories[id], source: newSource(space, t.app.Warnf, r.Prefix, r.Keys...)})
	}
	return jobs
}

// recall connects a job to its memory. No other job may use that memory any more.
func (t *templateRun) recall(j *job) {
	samePrefix := j.prefix == j.Prefix
	if j.pools == nil || !samePrefix {
		j.pools = pools{}
	}
	if j.registry == nil || !samePrefix || !slices.Equal(j.keys, j.Keys) {
		usesToken := t.app.V3() && t.app.Connection.Token != "" // the client of v2 takes no token
		j.registry = &registry{app: t.app, client: t.client, denied: usesToken}
	}
	j.prefix, j.keys = j.Prefix, j.Keys
	j.lastPools, j.source.registry = j.pools, j.registry
}

// subjects returns the roots for which the other API may deserve a hint.
func subjects(jobs []*job) (roots []otherapi.Subject) {
	for _, j := range jobs {
		for _, root := range j.source.roots {
			if !strings.HasPrefix(root+"/", service.Dir+"/") { // services come from both APIs
				roots = append(roots, otherapi.Rendered(root))
			}
		}
	}
	return roots
}

// keepUpdated follows the keys until ctx ends. At each hangup, it replaces the templates with those in the file of --config.
func (t *templateRun) keepUpdated(ctx context.Context, space kvclient.Client, resources []resource, hangups <-chan os.Signal) {
	var running sync.WaitGroup
	defer running.Wait()
	reloading := map[string]chan struct{}{} // by reloadKey: closed when the last group with that command has ended
	for ctx.Err() == nil {
		jobs := t.newJobs(space, resources)
		stopHints := otherapi.Meanwhile(ctx, t.app, subjects(jobs)...)
		current, replace := context.WithCancel(ctx)
		for _, group := range groupByReload(jobs) {
			// A group waits only for those whose files or command it takes over, which may be in the middle of a reload.
			done := make(chan struct{})
			var predecessors []chan struct{}
			if key := group[0].reloadKey(); key != "" {
				predecessors = append(predecessors, reloading[key])
				reloading[key] = done
			}
			for _, j := range group {
				predecessors = append(predecessors, j.done)
				j.done = done
			}
			running.Go(func() {
				defer close(done)
				for _, ended := range predecessors {
					if ended != nil {
						<-ended
					}
				}
				for _, j := range group {
					t.recall(j)
				}
				t.follow(ctx, current, group)
			})
		}
		resources = t.awaitConfig(ctx, hangups)
		replace()
		stopHints()
		if resources != nil {
			t.app.Warnf("Applied %s: %s.", t.config, cli.Count(len(resources), "template"))
		}
	}
}

// awaitConfig returns the templates at the next hangup at which they are valid, or nil when ctx ends.
func (t *templateRun) awaitConfig(ctx context.Context, hangups <-chan os.Signal) []resource {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-hangups:
		}
		resources, err := loadConfig(t.config)
		if err == nil {
			err = t.prepare(ctx, resources)
		}
		if err == nil {
			return resources
		}
		t.app.Warnf("The list of templates stays as it is: %v", err)
	}
}
