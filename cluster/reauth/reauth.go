// Package reauth lets a write that waits in a member ask again whether its caller may make it.
package reauth

import "context"

// Check returns why a write is no longer permitted by the member's present users and roles, or nil.
// Any goroutine may call it.
type Check func() error

type key struct{}

// With returns a context whose writes are sent to the leader only while check returns nil.
func With(ctx context.Context, check Check) context.Context {
	return context.WithValue(ctx, key{}, check)
}

// Of returns the Check of ctx, or nil.
func Of(ctx context.Context) Check {
	check, _ := ctx.Value(key{}).(Check)
	return check
}
