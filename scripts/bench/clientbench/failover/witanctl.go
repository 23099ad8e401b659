package failover

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// witanctl runs one process for each operation.
type witanctl struct {
	binary string
	api    api
	prefix []string // the arguments before the command
}

func dialWitanctl(binary string, a api) dialer {
	return func(_ context.Context, endpoints []string) (caller, error) {
		prefix := []string{"--endpoints", strings.Join(endpoints, ",")}
		if a == v3 {
			prefix = append(prefix, "v3")
		} else {
			prefix = append(prefix, "--no-sync") // the members' own URLs would bypass the relays
		}
		return witanctl{binary, a, prefix}, nil
	}
}

// run passes on each line of the command's output. The end of ctx kills the process.
func (w witanctl) run(ctx context.Context, line func(string), args ...string) error {
	cmd := exec.CommandContext(ctx, w.binary, slices.Concat(w.prefix, args)...)
	cmd.Env = []string{} // no variable or file of the user may change the endpoints
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		line(lines.Text())
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return nil
}

func ignore(string) {}

func (w witanctl) watch(ctx context.Context, key string, seen func(string)) error {
	if w.api == v3 {
		return w.run(ctx, seen, "watch", key)
	}
	return w.run(ctx, seen, "watch", "--forever", key)
}

func (w witanctl) read(ctx context.Context, key string, linearizable bool, received func()) error {
	consistency := fmt.Sprint("--quorum=", linearizable)
	if w.api == v3 {
		consistency = map[bool]string{false: "--consistency=s", true: "--consistency=l"}[linearizable]
	}
	return w.run(ctx, func(string) { received() }, "get", consistency, key)
}

func (w witanctl) write(ctx context.Context, key string) error {
	if w.api == v3 {
		return w.run(ctx, ignore, "put", key, value)
	}
	return w.run(ctx, ignore, "set", key, value)
}

func (w witanctl) lock(ctx context.Context, name string) error {
	return w.run(ctx, ignore, "lock", "--ttl", ttl.String(), name)
}

func (w witanctl) register(ctx context.Context, name string) error {
	if w.api == v3 {
		return w.run(ctx, ignore, "lease", "keep-alive", name)
	}
	return w.run(ctx, ignore, "register", "--ttl", ttl.String(), name, address)
}

func (witanctl) close() error { return nil }
