package pubsub

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// exitMissed follows the exit codes of lock.
const exitMissed = 77

// subscriber is one run of subscribe.
type subscriber struct {
	app   *cli.App
	topic string // as the user has named it

	options          recipe.SubscribeOptions
	ttl              cli.TTL
	command          child.Command
	post, secretFile string
	count, tries     uint
	timeout, delay   time.Duration
	failOnMissed     bool

	webhook *webhook // with --post
	done    uint     // messages that were delivered or skipped
}

func subscribeCommand(app *cli.App) *cobra.Command {
	s := &subscriber{app: app, ttl: cli.TTL{Duration: recipe.DefaultTTL}}
	cmd := &cobra.Command{
		Use:   "subscribe TOPIC [--name NAME] [--post URL | -- COMMAND [ARG...]]",
		Short: "Receive the messages of a topic",
		Long: `Receive each new message from /topics/TOPIC and print it, post it to a URL, or
pass it to a command. A command receives the message on standard input, and the
environment variables WITAN_TOPIC and WITAN_MESSAGE_ID. Messages are delivered one
at a time and in order. A failed delivery is retried with increasing delays until
the message expires.

With --name, the subscriber's position is stored, so each message is delivered at
least once, even after a crash. A second process with the same name waits as a
standby. Messages that expire before delivery are reported on standard error.

With --post, requests are signed according to the Standard Webhooks specification,
using the secret in --secret-file or in ` + secretVariable + `.`,
		Example: `  witanctl subscribe deploys
  witanctl subscribe orders --name billing -- ./bill.sh
  witanctl subscribe orders --name shop --post https://shop.example.com/hook --secret-file secret`,
		Args: topicAnd(0),
		RunE: func(cmd *cobra.Command, args []string) error {
			s.topic, s.options.TTL = args[0], s.ttl.Duration
			if err := s.prepare(cmd); err != nil {
				return err
			}
			return s.run(cmd.Context())
		},
	}
	s.command.Bind(cmd)
	flags := cmd.Flags()
	flags.StringVar(&s.options.Name, "name", "", "store the position under this `name`, and resume there")
	flags.BoolVar(&s.options.FromStart, "from-start", false, "start with the oldest retained message, unless --name already has a stored position")
	flags.Var(&s.ttl, "ttl", "time after which a standby with the same --name replaces a dead subscriber")
	flags.StringVar(&s.post, "post", "", "send each message to this `URL`")
	flags.StringVar(&s.secretFile, "secret-file", "", "sign --post requests with the secrets in this `file`")
	flags.UintVar(&s.count, "count", 0, "exit after this `number` of messages")
	flags.UintVar(&s.tries, "tries", 0, "skip a message after this `number` of failed deliveries (default: never)")
	flags.DurationVar(&s.timeout, "delivery-timeout", 0, "timeout for each delivery (default: 30s for --post, none for a command)")
	flags.DurationVar(&s.delay, "retry-delay", time.Second, "time before the first retry; it doubles, up to a minute")
	flags.BoolVar(&s.failOnMissed, "fail-on-missed", false, "exit with status 77 if messages were missed, instead of continuing")
	return cmd
}

// prepare checks the flags against each other, and sets up the webhook.
func (s *subscriber) prepare(cmd *cobra.Command) (err error) {
	given := cmd.Flags().Changed
	switch {
	case given("name") && s.options.Name == "":
		return cli.Usagef("--name is empty")
	case given("post") && s.command.Given():
		return cli.Usagef("give either --post or a command")
	case given("secret-file") && !given("post"):
		return cli.Usagef("--secret-file is only for --post")
	case s.delay <= 0:
		return cli.Usagef("--retry-delay must be above 0")
	case s.timeout < 0:
		return cli.Usagef("--delivery-timeout must not be negative")
	case given("post"):
		s.timeout = cmp.Or(s.timeout, postTimeout)
		s.webhook, err = newWebhook(s.post, s.secretFile, s.topic)
	}
	return err
}

// run delivers until --count is reached or the user interrupts it. After the loss of its name, it
// subscribes again.
func (s *subscriber) run(ctx context.Context) error {
	connect := s.app.PatientClient
	if s.count > 0 {
		connect = s.app.RetryingClient
	}
	c, err := connect(ctx)
	if err != nil {
		return cli.UnlessInterrupted(ctx, err)
	}
	for {
		sub, err := s.subscribe(ctx, newTopic(c, s.topic))
		if err == nil {
			err = s.receive(ctx, sub)
			s.close(ctx, sub)
		}
		if ctx.Err() != nil {
			return nil
		}
		if !errors.Is(err, recipe.ErrLost) {
			return err
		}
		s.app.Warnf("Subscribing again as %s: %s.", s.options.Name, cli.Message(err))
	}
}

func (s *subscriber) subscribe(ctx context.Context, topic recipe.Topic) (*recipe.Subscription, error) {
	sub, err := topic.TrySubscribe(ctx, &s.options)
	if errors.Is(err, recipe.ErrLocked) {
		s.app.Warnf("Standing by: another process holds the name %s, or has died within its --ttl.", s.options.Name)
		sub, err = child.Suspendable(ctx, func(ctx context.Context) (*recipe.Subscription, error) { return topic.Subscribe(ctx, &s.options) })
	}
	if err == nil {
		s.app.Warnf("Subscribed to %s.", topic.Dir)
	}
	return sub, err
}

// close gives the name back, also after an interrupt.
func (s *subscriber) close(ctx context.Context, sub *recipe.Subscription) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.patience())
	defer cancel()
	if err := sub.Close(ctx); err != nil {
		s.app.Warnf("The name %s is held until its TTL expires: %s", s.options.Name, cli.Message(err))
	}
}

// patience is how long a last request may take: --total-timeout, and at most the TTL.
func (s *subscriber) patience() time.Duration {
	return min(cmp.Or(s.app.TotalTimeout, s.ttl.Duration), s.ttl.Duration)
}

// afterInterrupt returns a context that outlasts ctx by patience.
func (s *subscriber) afterInterrupt(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		ctxtime.Sleep(longer, s.patience())
		cancel()
	})
	return longer, func() { stop(); cancel() }
}

// receive hands out the messages of one subscription.
func (s *subscriber) receive(ctx context.Context, sub *recipe.Subscription) error {
	var failing failures
	for s.count == 0 || s.done < s.count {
		m, err := sub.Next(ctx)
		if err == nil {
			err = s.handle(ctx, sub, m, &failing)
		} else {
			err = s.tell(err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// tell reports a notice of Next. It returns any other error.
func (s *subscriber) tell(err error) error {
	missed, ok := errors.AsType[*recipe.MissedError](err)
	switch {
	case errors.Is(err, recipe.ErrUnverified):
		s.app.Warnf("The event history does not reach back; going on with the kept messages. " +
			"If one of a plain POST has expired meanwhile, that cannot be noticed.")
		return nil
	case !ok:
		return err
	case s.failOnMissed:
		return cli.Failf(exitMissed, "%w; subscribe without --fail-on-missed to go on", err)
	}
	s.app.Warnf("Warning: %v.", err)
	if !s.app.JSON() || s.command.Given() {
		return nil
	}
	return s.app.PrintJSON(map[string]any{"topic": s.topic, "missed": missed.Count, "atLeast": missed.AtLeast})
}
