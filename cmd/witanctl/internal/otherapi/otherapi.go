// Package otherapi gives the hint that the API which a command has not used has a key, a user, a role
// or a lock of the same name.
//
// The hint is mostly for what the used API lacks, so a script that finds its keys makes no extra request; see
// looksAlways. A look-up is brief and has no credentials, and any failure means no hint.
package otherapi

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/openapi/client"
)

// The parts of --timeout that a look-up may take: in all, and after the end of a command that has found its keys.
const (
	totalShare = 4
	afterShare = 10
)

// maxSubjects bounds the requests for one command.
const maxSubjects = 8

// Attach makes the commands of the table subjectsOf print the hint when they end.
func Attach(app *cli.App, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		Attach(app, sub)
	}
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	subjects, listed := subjectsOf[strings.TrimPrefix(name, "v3 ")]
	if !listed {
		return
	}
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return runWithHint(app, cmd, subjects(cmd, args), func() error { return run(cmd, args) })
	}
}

func runWithHint(app *cli.App, cmd *cobra.Command, subjects []Subject, run func() error) error {
	if len(subjects) == 0 {
		return run()
	}
	var hint string
	var finish func(patient bool)
	ctx, result := cmd.Context(), new(outcome)
	begin := func() { finish = start(ctx, app, subjects, func(found string) { hint = found }) }
	beside := looksAlways(app, subjects[0])
	if beside {
		begin()
		if subjects[0].kind == auth {
			finish(true) // once auth is on, its requests would be denied
		}
	}
	cmd.SetContext(context.WithValue(ctx, outcomeKey{}, result))
	err := run()
	missing := result.nothing.Load() || isMissing(err)
	if !beside {
		if !missing {
			return err
		}
		begin()
	}
	finish(missing || subjects[0].kind != keys)
	if result.switched.Load() {
		return err
	}
	if missing && hint == "" && subjects[0].past {
		hint = hintOfPast(ctx, app, subjects[0])
	}
	// An error shows only its outermost hint, and a command that has found its keys may have a hint of its own.
	if err != nil && hint != "" && (missing || subjects[0].kind != keys) {
		return cli.WithHint(err, hint)
	}
	app.Hint(hint)
	return err
}

// looksAlways reports whether a command looks in the other API even if it finds its subject. That is worth the requests
// only if the user has not chosen the API, and either reads along or may leave access open in the other API.
func looksAlways(app *cli.App, s Subject) bool {
	return !app.APIChosen && (cli.IsTerminal(app.Stderr) || s.kind == user || s.kind == role || s.kind == auth)
}

// outcome is what a command has reported through Found and Switched.
type outcome struct{ nothing, switched atomic.Bool }

type outcomeKey struct{}

// Switched tells that a command has turned to the other API by itself, and so needs no hint.
func Switched(ctx context.Context) {
	if result, ok := ctx.Value(outcomeKey{}).(*outcome); ok {
		result.switched.Store(true)
	}
}

// Found tells whether a command has found what it was asked for. A command
// calls it where finding nothing is no error, or not an error of the server.
func Found(ctx context.Context, found bool) {
	if result, ok := ctx.Value(outcomeKey{}).(*outcome); ok {
		result.nothing.Store(!found)
	}
}

// Listing calls Found for a sequence.
func Listing[T any](ctx context.Context, items iter.Seq2[T, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		found := false
		for item, err := range items {
			if found = true; !yield(item, err) {
				break
			}
		}
		Found(ctx, found)
	}
}

// isMissing reports whether the server has said that a key, a user or a role does not exist.
func isMissing(err error) bool {
	if err == nil {
		return false
	}
	response, responded := errors.AsType[*client.Error](err)
	is := func(v3 error) bool { return strings.HasSuffix(cli.Message(err), v3.Error()) }
	return kvclient.IsMissing(err) || responded && response.Status == http.StatusNotFound ||
		slices.ContainsFunc([]error{rpctypes.ErrKeyNotFound, rpctypes.ErrUserNotFound, rpctypes.ErrRoleNotFound}, is)
}

// Meanwhile is for a command that may run for long. It prints the hint as soon as that is known.
// The command calls stop before it returns.
func Meanwhile(ctx context.Context, app *cli.App, subjects ...Subject) (stop func()) {
	subjects = slices.DeleteFunc(subjects, func(s Subject) bool { return !s.observed && !looksAlways(app, s) })
	if len(subjects) == 0 {
		return func() {}
	}
	finish := start(ctx, app, subjects, app.Hint)
	return func() { finish(false) }
}

// AfterRead prints the hint for a command that has read its subjects once, and has found them or not.
func AfterRead(ctx context.Context, app *cli.App, found bool, subjects ...Subject) {
	if len(subjects) > 0 && (!found || looksAlways(app, subjects[0])) {
		start(ctx, app, subjects, app.Hint)(!found)
	}
}

// start begins a look-up, which passes a hint or "" to give. That has happened when finish returns.
func start(ctx context.Context, app *cli.App, subjects []Subject, give func(hint string)) (finish func(patient bool)) {
	timeout := cmp.Or(app.Connection.Timeout, 2*time.Second)
	ctx, cancel := context.WithTimeout(ctx, timeout/totalShare)
	anonymous, done := app.Anonymous(), make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		give(lookUp(ctx, anonymous, subjects[:min(len(subjects), maxSubjects)]))
	}()
	return func(patient bool) {
		if !patient {
			defer time.AfterFunc(timeout/afterShare, cancel).Stop()
		}
		<-done
	}
}
