package beat

import "context"

type sharedKey struct{}

// Shared marks a request that has waited for a moment at which similar requests begin, also on other members.
// It may wait a little longer to be served together with them.
func Shared(ctx context.Context) context.Context { return context.WithValue(ctx, sharedKey{}, true) }

// IsShared reports whether ctx comes from Shared.
func IsShared(ctx context.Context) bool { return ctx.Value(sharedKey{}) != nil }
