package render

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
)

// check fails for variables that must reach neither the command nor the cache.
func (e *envRun) check(ctx context.Context, vars variables) error {
	env := e.environment(vars)
	if err := e.command.CheckSize(env); err != nil {
		return fmt.Errorf("%w; write large values to a file with 'witanctl template'", err)
	}
	if e.checkCommand == "" {
		return nil
	}
	if err := child.ShellIn(ctx, env, e.checkCommand, e.checkTimeout, e.app.Stderr); err != nil {
		return fmt.Errorf("the check has failed: %w", err)
	}
	return nil
}

// canReplace reports whether the command may start with cached variables instead of those that check has rejected.
// The cache may be older than the check, and a check does not say which value it rejects, so any value that both
// have in common is suspect. If the keys gave no variables to compare with, the cache is always checked.
func (e *envRun) canReplace(ctx context.Context, cached, rejected variables) bool {
	if len(rejected) == 0 {
		return e.check(ctx, cached) == nil
	}
	if maps.Equal(cached, rejected) {
		return false
	}
	for name, value := range rejected {
		if old, found := cached[name]; found && old == value {
			return e.check(ctx, cached) == nil
		}
	}
	return true
}

// environment returns all variables of the command, each name once.
func (e *envRun) environment(vars variables) (env []string) {
	if !e.pristine {
		env = slices.DeleteFunc(os.Environ(), func(variable string) bool {
			name, _, _ := strings.Cut(variable, "=")
			_, replaced := vars[name]
			return replaced
		})
	}
	for _, name := range vars.names() {
		env = append(env, name+"="+vars[name])
	}
	return env
}
