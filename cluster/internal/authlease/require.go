package authlease

import (
	"context"
)

// lockedHash is the hash of no password. Unlike an empty hash, it lets the user get a password later.
const lockedHash = "*"

// EnableIfOff enables auth for both APIs, unless one of them has it, and reports whether it has committed that. A root
// that it has to add has no valid password. It may fail if another member does the same, and can then be repeated.
func (l *Lease) EnableIfOff(ctx context.Context) (enabled bool, err error) {
	t, err := l.Renew(ctx)
	if err != nil || t.Enabled() {
		return false, err
	}
	for users := t.V3; err == nil && !enabled; {
		users, err = l.ChangeV3(ctx, users.NextToEnable(lockedHash), nil)
		enabled = users != nil && users.Enabled
	}
	return enabled, err
}
