package maintenance

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// targets are the endpoints of a command that asks each by itself.
type targets struct {
	app       *cli.App
	dialer    *cli.V3Dialer
	endpoints []string
}

func bindCluster(cmd *cobra.Command, all *bool) {
	cmd.Flags().BoolVar(all, "cluster", false, "use the client URLs of all members instead of --endpoints")
}

// findTargets returns --endpoints, or with all the client URLs of the members.
func findTargets(ctx context.Context, app *cli.App, all bool) (*targets, error) {
	dialer, err := app.Connection.V3Dialer(ctx, app)
	if err != nil {
		return nil, err
	}
	t := &targets{app: app, dialer: dialer, endpoints: dialer.Endpoints}
	if !all {
		return t, nil
	}
	c, err := dialer.Dial(ctx, dialer.Endpoints...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	list, err := c.MemberList(ctx, clientv3.WithSerializable()) // it is needed most when there is no quorum
	if err != nil {
		return nil, fmt.Errorf("the members cannot be listed: %w", err)
	}
	t.endpoints = nil
	for _, member := range list.Members {
		t.endpoints = append(t.endpoints, member.ClientURLs...)
	}
	return t, nil
}

// outcome is the result of a call at one endpoint.
type outcome[T any] struct {
	endpoint string
	value    T
	took     time.Duration // without the time to connect
	err      error
}

// ask connects to one endpoint, and makes a call within --command-timeout.
func ask[T any](ctx context.Context, t *targets, endpoint string, call func(context.Context, *clientv3.Client) (T, error)) outcome[T] {
	c, err := t.dialer.Dial(ctx, endpoint)
	if err != nil {
		return outcome[T]{endpoint: endpoint, err: err}
	}
	defer c.Close()
	ctx, cancel := t.app.Bounded(ctx)
	defer cancel()
	start := time.Now()
	value, err := call(ctx, c)
	return outcome[T]{endpoint, value, time.Since(start), err}
}

// askEach asks all endpoints at once, and returns the outcomes in the order of the endpoints.
func askEach[T any](ctx context.Context, t *targets, call func(context.Context, *clientv3.Client) (T, error)) []outcome[T] {
	outcomes := make([]outcome[T], len(t.endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range t.endpoints {
		asking.Go(func() { outcomes[i] = ask(ctx, t, endpoint, call) })
	}
	asking.Wait()
	return outcomes
}

// succeeded returns the outcomes without an error. It reports the others, and then also returns a silent error.
func succeeded[T any](app *cli.App, what string, outcomes []outcome[T]) (good []outcome[T], err error) {
	for _, o := range outcomes {
		if o.err == nil {
			good = append(good, o)
		} else {
			app.Warnf("Failed to get the %s of endpoint %s (%s)", what, o.endpoint, cli.Message(o.err))
			err = cli.Exit(cli.ExitFailure)
		}
	}
	return good, err
}
