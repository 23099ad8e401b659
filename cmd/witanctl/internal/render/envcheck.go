package render

import (
	"context"
	"fmt"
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
