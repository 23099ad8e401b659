package recipe

import (
	"context"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// DefaultKeep is used where [Topic.Keep] is 0.
const DefaultKeep = coord.DefaultKeep

// Topic hands each message to all its subscribers, in one order. Witan only.
//
// A message is the in-order key Dir/ID with a TTL, so a plain POST to Dir publishes one, and a
// recursive watch of Dir sees nothing else. The other keys are hidden:
//
//	Dir/_last                the head of the chain; its index names the newest Publish
//	Dir/_links/ID            "PREVIOUS NONCE": the index that _last had before this Publish
//	Dir/_subscribers/NAME/   the position and the lock of a named subscriber
//
// The chain shows where a message has been after both it and the event history are gone.
type Topic struct {
	Client *client.Client
	Dir    string
	Keep   time.Duration // how long a message of Publish is kept
}

// Publish adds a message and returns its id. Ids sort in the order of delivery.
//
// It retries temporary failures, and never adds the message twice. If ctx ends before it knows
// whether the message was added, the error matches [client.ErrOutcomeUnknown].
func (t Topic) Publish(ctx context.Context, value string) (string, error) {
	return t.rules().Publish(ctx, value)
}

func (t Topic) rules() coord.Topic {
	return coord.Topic{Store: storeOf(t.Client, t.Dir), Dir: client.CleanKey(t.Dir), Keep: t.Keep}
}
