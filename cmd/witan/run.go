package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/systemd"
)

// Exit statuses, as etcd has them (docs/internals/v2-contract.md §5.1).
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// run runs a subcommand, or serves until ctx ends or an error occurs, and returns the exit status.
// Tests call it in place of main.
func run(ctx context.Context, args, env []string, stdout, stderr io.Writer) int {
	if len(args) > 0 {
		switch args[0] {
		case "init":
			return runInit(ctx, args[1:], env, stdout, stderr)
		case "cert":
			return runCert(args[1:], env, stdout, stderr)
		case "rotate-key":
			return runRotateKey(args[1:], env, stdout, stderr)
		case "health":
			return runHealth(ctx, args[1:], env, stdout, stderr)
		case "completion":
			return runCompletion(args[1:], stdout, stderr)
		case "version":
			return runVersion(args[1:], stdout, stderr)
		case "man":
			return runMan(args[1:], stdout, stderr)
		case "restore":
			return runRestore(ctx, args[1:], env, stdout, stderr)
		case "replay":
			return runReplay(ctx, args[1:], stdout, stderr)
		case "changes":
			return runChanges(ctx, args[1:], stdout, stderr)
		case "export":
			return runExport(ctx, args[1:], stdout, stderr)
		case "snapshot":
			return runEtcdutl(ctx, "witan", args, stdout, stderr)
		case "verify":
			return runVerify(ctx, args[1:], stdout, stderr)
		case "recover":
			return runRecover(ctx, args[1:], stdout, stderr)
		}
	}
	c, warnings, err := config.Parse(args, env)
	if err != nil {
		printWarnings(stderr, warnings)
		return reportError(stderr, err)
	}
	switch {
	case c.Help:
		writeHelp(stdout)
		return exitOK
	case c.Version:
		writeVersion(stdout, c.EtcdVersion, os.Args[0])
		return exitOK
	case c.PrintConfig:
		return printConfig(&c, warnings, stdout, stderr)
	}
	if err := errors.Join(c.Validate(), c.ValidateStart(), checkHost()); err != nil {
		printWarnings(stderr, warnings)
		return reportError(stderr, err)
	}
	log := newLogger(stderr, c.LogLevel)
	for _, warning := range warnings {
		log.Warn().Msg(warning)
	}
	s := service{cfg: &c, log: log}
	if err := s.serve(ctx); err != nil {
		log.Error().Err(err).Msg("witan stops")
		return exitFailed
	}
	log.Info().Msg("witan has stopped")
	return exitOK
}

// printWarnings prints warnings about the settings when there is no logger.
func printWarnings(stderr io.Writer, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintf(stderr, "witan: warning: %s\n", warning)
	}
}

// reportError prints each of the joined errors on its own line and returns the exit status.
func reportError(stderr io.Writer, err error) int {
	if systemd.IsJournal(stderr) {
		stderr = systemd.ErrorWriter{Writer: stderr}
	}
	var usage *config.UsageError
	if errors.As(err, &usage) {
		fmt.Fprintf(stderr, "witan: %v\n%s\n", err, usageLine)
		return exitUsage
	}
	for _, e := range splitErrors(err) {
		fmt.Fprintf(stderr, "witan: %v\n", e)
	}
	return exitFailed
}

// splitErrors undoes errors.Join, recursively.
func splitErrors(err error) []error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	var all []error
	for _, e := range joined.Unwrap() {
		all = append(all, splitErrors(e)...)
	}
	return all
}

// printConfig implements --print-config. It prints the settings even if they are invalid, because
// their sources help to explain the errors.
func printConfig(c *config.Config, warnings []string, stdout, stderr io.Writer) int {
	if err := c.WriteYAML(stdout); err != nil {
		return reportError(stderr, fmt.Errorf("--print-config: %w", err))
	}
	printWarnings(stderr, warnings)
	if err := errors.Join(c.Validate(), c.ValidateStart()); err != nil {
		return reportError(stderr, err)
	}
	return exitOK
}
