package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// The kinds of findings. Scripts read them in JSON, and name the first six in --accept.
const (
	kindOtherAPI    = "other-api" // keys and leases of the API that this run does not copy
	kindAuth        = "auth"
	kindHidden      = "hidden"
	kindValues      = "values" // and names
	kindLeases      = "leases"
	kindRevisions   = "revisions" // and indexes
	kindOutside     = "outside-prefix"
	kindExtra       = "extra"
	kindDirectories = "directories"
	kindAlarm       = "alarm"
	kindUnchecked   = "unchecked"
)

// lossKinds are the kinds that a loss can have.
var lossKinds = []string{kindOtherAPI, kindAuth, kindHidden, kindValues, kindLeases, kindRevisions}

// finding is one thing that clients would find missing or different after the switch.
type finding struct {
	Kind    string `json:"kind"`
	API     int    `json:"api"`             // at the source
	Count   int    `json:"count,omitempty"` // of keys, leases or users, if it is known
	Message string `json:"message"`
}

// verdict is what a switch would do although the copied keys are equal. A loss makes it unsafe. A change
// cannot be avoided, was chosen by the user, or is only possible.
type verdict struct {
	accepted        []string // kinds of losses that count as changes
	losses, changes []finding
}

// addf records a finding as a loss if lost is set, and otherwise as a change.
func (v *verdict) addf(lost bool, kind string, api, count int, format string, args ...any) {
	f := finding{kind, api, count, fmt.Sprintf(format, args...)}
	if lost && !slices.Contains(v.accepted, kind) {
		v.losses = append(v.losses, f)
	} else {
		v.changes = append(v.changes, f)
	}
}

func (v *verdict) changef(kind string, api, count int, format string, args ...any) {
	v.addf(false, kind, api, count, format, args...)
}

// addOvertaken records the in-order keys before which new ones will sort, if the destination is at index.
func (v *verdict) addOvertaken(nodes tree, index uint64) {
	if n := inOrderAbove(nodes, index).n; n > 0 {
		v.addf(true, kindRevisions, 2, n, "New in-order keys will sort before %s; see \"Indexes\" in docs/migrate.md before you switch.", cli.Count(n, "copied key"))
	}
}

// losesIn reports whether a loss concerns an API of the source.
func (v *verdict) losesIn(api int) bool {
	return slices.ContainsFunc(v.losses, func(f finding) bool { return f.API == api })
}

// lostKinds returns the value of --accept that makes the switch safe.
func (v *verdict) lostKinds() string {
	return strings.Join(slices.DeleteFunc(slices.Clone(lossKinds), func(kind string) bool {
		return !slices.ContainsFunc(v.losses, func(f finding) bool { return f.Kind == kind })
	}), ",")
}

// tally counts keys, and keeps the lowest as an example.
type tally struct {
	n     int
	first string
}

func (t *tally) add(key string) {
	if t.n++; t.n == 1 || key < t.first {
		t.first = key
	}
}

func (t tally) of(noun string) string {
	return fmt.Sprintf("%s, such as %q", cli.Count(t.n, noun), t.first)
}

// checkSwitch compares both sides, and reports whether clients can switch. It repairs no
// difference: that may be a write by a client that has already switched.
func (c *copier) checkSwitch(ctx context.Context) error {
	defer func(start time.Time) { c.checkTook = time.Since(start) }(time.Now())
	v := &verdict{accepted: c.accept, losses: []finding{}}
	// The copied keys come last, so that they are the newest fact.
	if err := c.survey.run(ctx, v); err != nil {
		return err
	}
	result, err := c.compare(ctx, true)
	if err != nil {
		return err
	}
	if result.count > 0 {
		c.reported = nil
		c.warnf("Not safe to switch: %s at source %s %d, such as %q (%s).",
			cli.Count(result.count+len(result.directories), "difference"), c.unit(), result.index, result.diffs[0].Key, result.diffs[0].Kind)
		return nil
	}
	if equal, err := c.ends.settle(ctx, result); err != nil || !equal {
		return err
	}
	if err := c.saveState(ctx, result.index); err != nil {
		return err
	}
	if err := c.judgeCopy(ctx, result, v); err != nil {
		return err
	}
	if len(v.losses) == 0 && c.survey.whole() {
		if moved, err := c.survey.moved(ctx); moved || err != nil {
			return err
		}
	}
	// Clients of one API may switch while the other API is still to be copied.
	if !v.losesIn(c.survey.copied) && !c.state.MayHaveSwitched {
		if c.state.DestinationIndex, err = c.to.index(ctx); err != nil {
			return err
		}
		c.setSwitched(true)
		if err := c.saveState(ctx, result.index); err != nil {
			return err
		}
	}
	return c.printVerdict(result, v)
}

// judgeCopy adds what is different about the keys that this run has copied.
func (c *copier) judgeCopy(ctx context.Context, result comparison, v *verdict) error {
	if result.altered.n > 0 {
		v.addf(true, kindValues, 2, result.altered.n, "The values of %s, are not UTF-8; etcd returns such bytes as U+FFFD.", result.altered.of("v2 key"))
	}
	if result.lingering.n > 0 {
		v.changef(kindExtra, c.survey.copied, result.lingering.n, "The destination still has %s, which the source no longer has. Such copies expire unless a client renews them.",
			result.lingering.of("key"))
	}
	if err := c.ends.judge(ctx, result, v); err != nil {
		return err
	}
	c.survey.addAlarm(ctx, v)
	index, err := c.to.index(ctx)
	numbers, back := map[bool]string{false: "indexes", true: "revisions and versions"}[c.toV3], ""
	if index < result.index {
		back = fmt.Sprintf(", and the %s goes back from %d to %d", c.unit(), result.index, index)
	}
	v.changef(kindRevisions, c.survey.copied, 0, "The copied keys have new %s and no history%s; restart the clients.", numbers, back)
	if err == nil && !c.toV3 {
		v.addOvertaken(result.tree, index)
	}
	return err
}

// printVerdict prints the findings to standard error, so that standard output keeps one line for each step.
// While it follows, it does not repeat the same losses, and at the end it does not repeat a safe verdict.
func (c *copier) printVerdict(result comparison, v *verdict) (err error) {
	repeated := c.reported != nil && slices.Equal(c.reported.losses, v.losses)
	if c.reported, c.safe = v, len(v.losses) == 0; repeated && (!c.safe || c.ending) {
		return nil
	}
	c.progress.Clear()
	fields := map[string]any{"status": "safe", c.unit(): result.index, "losses": v.losses, "changes": v.changes}
	if c.safe {
		err = c.app.Result(fields, "Safe to switch at source %s %d, if the writers are stopped: both sides have the same %s.",
			c.unit(), result.index, c.ends.content(result.size))
	} else {
		if fields["status"] = "unsafe"; c.app.JSON() {
			err = c.app.PrintJSON(fields)
		}
		c.warnf("Not safe to switch at source %s %d, although both sides have the same %s.", c.unit(), result.index, c.ends.content(result.size))
	}
	for _, f := range v.losses {
		c.warnf("Lost: %s", f.Message)
	}
	for _, f := range v.changes {
		c.warnf("Note: %s", f.Message)
	}
	return err
}

// whyUnsafe returns the error of a run that ends after checkSwitch.
func (c *copier) whyUnsafe() error {
	switch {
	case c.safe:
		return nil
	case c.hasLosses():
		return cli.Failf(cli.ExitFailure, "the copy is complete, but a switch would lose what is named above; --accept %s allows that", c.reported.lostKinds())
	}
	return errors.New("the keys changed during the copy; stop the writers, or use --follow")
}

// hasLosses reports whether the last comparison found the copy equal, and the switch unsafe.
func (c *copier) hasLosses() bool { return c.reported != nil && len(c.reported.losses) > 0 }

// namedAPIDone reports whether the user has named an API, and the last comparison found losses only in the other API.
// The run then succeeds although the switch is not safe, so that a script can move the other API next.
func (c *copier) namedAPIDone() bool {
	return c.app.APIChosen && c.hasLosses() && !c.reported.losesIn(c.survey.copied)
}
