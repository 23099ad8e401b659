package kv

import (
	"bufio"
	"context"
	"errors"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// interact is watch --interactive. As in etcdctl, a bad line or a canceled watch
// is only reported, and the end of the input is an error.
func (w *watcher) interact(parent context.Context) error {
	var watches sync.WaitGroup
	defer watches.Wait()
	ctx, fail := context.WithCancelCause(parent)
	defer fail(nil)
	for in := bufio.NewReader(w.app.Stdin); ; {
		line, err := cli.ReadLine(ctx, in)
		switch {
		case parent.Err() != nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			return cli.Failf(cli.ExitInvalidInput, "error reading watch request line: %w", err)
		}
		r, err := w.obey(ctx, line)
		if err != nil {
			w.app.Warnf("Invalid command %s (%s)", line, cli.Message(err))
		}
		if r == nil {
			continue
		}
		messages := w.start(ctx, r) // here, so that a request for progress on the next line covers it
		watches.Go(func() {
			if err := w.follow(ctx, r, messages); cli.ExitCode(err) == exitCanceled {
				w.app.Warnf("%v", err)
			} else if err != nil {
				fail(err)
			}
		})
	}
}

// obey asks for progress, or returns the watch that a line asks for.
func (w *watcher) obey(ctx context.Context, line string) (*watchRequest, error) {
	words, err := splitWords(line)
	switch {
	case err != nil || len(words) == 0:
		return nil, err
	case words[0] == "progress":
		return nil, w.client.RequestProgress(clientv3.WithRequireLeader(ctx))
	case words[0] != "watch":
		return nil, errors.New("the commands are watch and progress")
	}
	var r watchRequest
	flags, err := parseFlags(words[1:], r.bind)
	if err == nil {
		err = r.setArgs(flags)
	}
	if err == nil {
		err = w.resolve(ctx, &r)
	}
	if err != nil {
		return nil, err
	}
	return &r, nil
}
