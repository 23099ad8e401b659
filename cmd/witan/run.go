package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// run runs a subcommand, or serves until ctx ends or an error occurs, and returns the exit status.
// Tests call it in place of main.
func run(ctx context.Context, args, env []string, stdout, stderr io.Writer) int {
	p := &command.Program{Version: version, Commands: commands(), Env: env, Stdout: stdout, Stderr: stderr}
	if len(args) > 0 {
		if c := p.Find(args[0]); c != nil {
			return p.Run(ctx, c, args[1:])
		}
	}
	c, warnings, err := config.ParseStart(args, env, mistakenForProgram(args))
	if err != nil {
		command.Warn(stderr, warnings...)
		return command.Report(stderr, p.Explain(err, args))
	}
	switch {
	case c.Help:
		p.WriteHelp()
		return command.ExitOK
	case c.Version:
		writeVersion(stdout, c.EtcdVersion, os.Args[0])
		return command.ExitOK
	case c.PrintConfig:
		return printConfig(&c, warnings, stdout, stderr)
	}
	if err := errors.Join(c.Validate(), c.ValidateStart(), checkHost()); err != nil {
		command.Warn(stderr, warnings...)
		return command.Report(stderr, err)
	}
	log := command.NewLogger(stderr, c.LogLevel)
	for _, warning := range warnings {
		settinglog.Of(log).Warn().Msg(warning)
	}
	s := service{cfg: &c, log: log}
	if err := s.serve(ctx); err != nil {
		settinglog.Of(log).Error().Err(explainListenError(err, c.Address)).Msg("witan stops")
		return command.ExitFailed
	}
	log.Info().Msg("witan has stopped")
	return command.ExitOK
}

// printConfig implements --print-config. It prints the settings even if they are invalid, because
// their sources help to explain the errors.
func printConfig(c *config.Config, warnings []string, stdout, stderr io.Writer) int {
	if err := c.WriteYAML(stdout); err != nil {
		return command.Report(stderr, fmt.Errorf("--print-config: %w", err))
	}
	command.Warn(stderr, warnings...)
	if err := errors.Join(c.Validate(), c.ValidateStart()); err != nil {
		return command.Report(stderr, err)
	}
	return command.ExitOK
}
