package failover

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/drivers"
)

// library is a client inside a driver. The driver outlives the round, as the process of an application would.
type library struct{ driver *drivers.Driver }

func dialLibrary(d *drivers.Driver) dialer {
	return func(ctx context.Context, endpoints []string) (caller, error) {
		l := library{d}
		if err := l.call(ctx, "open", drivers.Args{"endpoints": endpoints}); err != nil {
			return nil, fmt.Errorf("%w\n%s", err, d.Log())
		}
		return l, nil
	}
}

// nextLine returns the next value of a command.
func nextLine(ctx context.Context, call *drivers.Call) (json.RawMessage, error) {
	for ctx.Err() == nil {
		line, err := call.Next(100 * time.Millisecond) // only to notice the end of ctx
		switch {
		case err != nil:
		case line.Error != "":
			return nil, fmt.Errorf("%s: %s", line.Error, line.Message)
		default:
			return line.Value, nil
		}
	}
	return nil, context.Cause(ctx)
}

func (l library) call(ctx context.Context, op string, args drivers.Args) error {
	_, err := nextLine(ctx, l.driver.Send(op, args))
	return err
}

func (l library) watch(ctx context.Context, key string, seen func(string)) error {
	events := l.driver.Send("watch", drivers.Args{"key": "/" + key})
	for {
		item, err := nextLine(ctx, events)
		if err != nil {
			return err
		}
		var text string
		if err := json.Unmarshal(item, &text); err != nil {
			return err
		}
		seen(text)
	}
}

func (l library) read(ctx context.Context, key string, linearizable bool, received func()) error {
	if err := l.call(ctx, "get", drivers.Args{"key": "/" + key, "quorum": linearizable}); err != nil {
		return err
	}
	received()
	return nil
}

func (l library) write(ctx context.Context, key string) error {
	return l.call(ctx, "set", drivers.Args{"key": "/" + key, "value": value})
}

func (l library) lock(ctx context.Context, name string) error {
	return l.call(ctx, "lock", drivers.Args{"name": name, "ttl": ttl.Seconds()})
}

func (l library) register(ctx context.Context, name string) error {
	return l.call(ctx, "register", drivers.Args{"name": name, "address": address, "ttl": ttl.Seconds()})
}

func (l library) close() error { return l.driver.Send("close", nil).Decode(roundLimit, new(any)) }
