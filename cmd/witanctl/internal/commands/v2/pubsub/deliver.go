package pubsub

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// maxDelay is where the back-off stops growing.
const maxDelay = time.Minute

// deliveryError is the failure of a delivery that may succeed later. Other errors end the subscriber.
type deliveryError struct {
	error
	retryAfter time.Duration // what the receiver has asked for
}

// failures counts the failed deliveries of one message.
type failures struct {
	id    string
	count uint
	delay time.Duration
}

// add counts a failure, and returns how long to wait. Jitter adds up to a quarter.
func (f *failures) add(id string, first time.Duration) time.Duration {
	if f.id != id {
		*f = failures{id: id}
	}
	f.count++
	f.delay = max(min(2*f.delay, maxDelay), first)
	return f.delay + rand.N(f.delay/4+1) //nolint:gosec // jitter
}

// handle makes one attempt to deliver a message. Then it acknowledges it, or waits before the next.
func (s *subscriber) handle(ctx context.Context, sub *recipe.Subscription, m *recipe.Message, failing *failures) error {
	held, cancel := context.WithCancel(ctx)
	defer cancel()
	lease := sub.Lease()
	if lease != nil {
		defer context.AfterFunc(lease.Context(), cancel)()
	}
	var err error
	if s.webhook == nil && !s.command.Given() {
		// Only an interrupt abandons a write to a full pipe, so that no two run at once.
		err = cli.Interruptible(ctx, func() error { return s.print(m) })
	} else {
		err = s.deliver(held, lease, m)
	}
	failed, retry := errors.AsType[deliveryError](err)
	switch {
	case err == nil:
	case held.Err() != nil || errors.Is(failed.error, child.ErrExpired):
		return nil // it is not the receiver's failure; Next says what has happened
	case !retry:
		return err
	default:
		delay := max(failing.add(m.ID, s.delay), failed.retryAfter)
		if failing.count != s.tries {
			s.app.Warnf("Message %s: %v; retrying in %s.", m.ID, err, delay.Round(time.Millisecond))
			ctxtime.Sleep(held, delay)
			return nil
		}
		s.app.Warnf("Message %s: %v; skipped, since --tries is %d.", m.ID, err, s.tries)
	}
	// An interrupt at this point must not make the next subscriber repeat the message.
	ctx, cancel = s.afterInterrupt(ctx)
	defer cancel()
	if err := sub.Ack(ctx); err != nil {
		return err
	}
	s.done++
	return nil
}

// deliver gives a message to the webhook or the command, within --delivery-timeout.
func (s *subscriber) deliver(ctx context.Context, lease *recipe.Lease, m *recipe.Message) error {
	if s.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, s.timeout, fmt.Errorf("not finished after %s", s.timeout))
		defer cancel()
	}
	if s.webhook != nil {
		return s.webhook.send(ctx, m)
	}
	return s.execute(ctx, lease, m)
}

// print writes a message and ends its line, or writes a line of JSON.
func (s *subscriber) print(m *recipe.Message) error {
	if !s.app.JSON() {
		return s.app.Printf("%s\n", strings.TrimSuffix(m.Value, "\n"))
	}
	line := map[string]string{"topic": s.topic, "id": m.ID, "value": m.Value}
	if !utf8.ValidString(m.Value) {
		line["value"], line["encoding"] = base64.StdEncoding.EncodeToString([]byte(m.Value)), "base64"
	}
	return s.app.PrintJSON(line)
}

// execute runs the command. Its supervisor stops it before a standby can take over, also while
// witanctl is paused.
func (s *subscriber) execute(ctx context.Context, lease *recipe.Lease, m *recipe.Message) error {
	env := append(os.Environ(), "WITAN_TOPIC="+s.topic, "WITAN_MESSAGE_ID="+m.ID)
	var limit *child.Lease
	if lease != nil {
		env = append(env, fmt.Sprint("WITAN_FENCING_TOKEN=", lease.Token()), "WITAN_LEASE_KEY="+lease.Key())
		limit = &child.Lease{Deadline: lease.Deadline, Grace: min(s.ttl.Duration/10, s.command.KillTimeout), Poll: s.ttl.Duration / 50}
	}
	p, err := s.command.Start(s.app, strings.NewReader(m.Value), env, limit)
	if err != nil {
		return deliveryError{error: err}
	}
	if lease != nil {
		defer context.AfterFunc(lease.Context(), func() { p.Stop(limit.Grace) })()
	}
	s.command.Await(ctx, s.app, p)
	if err = p.Wait(); s.command.Forget(p) {
		return cmp.Or(err, cli.Exit(cli.ExitOK))
	}
	// A command that was told to stop may exit with 0 before its work is done.
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return deliveryError{error: fmt.Errorf("%s: %w", s.command.Argv[0], err)}
	}
	return nil
}
