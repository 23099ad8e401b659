package main

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Ctrl-C is the normal end of these commands, also while the server has not yet responded to their first call.
func TestInterruptedFollowersSucceed(t *testing.T) {
	for _, line := range []string{"elect --listen boss", "watch key", "lease keep-alive 1"} {
		ctx, interrupt := context.WithCancel(t.Context())
		server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, call grpc.ServerStream) error {
			interrupt()
			<-call.Context().Done()
			return nil
		}))
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(l) }()
		var stderr strings.Builder
		app := &cli.App{CalledAs: "witanctl", Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &stderr}
		if code := app.Run(ctx, newRoot(app), strings.Fields("v3 --dial-timeout 1m --endpoints "+l.Addr().String()+" "+line)); code != 0 || ctx.Err() == nil {
			t.Errorf("%s exits with %d: %s", line, code, &stderr)
		}
		server.Stop()
	}
}
