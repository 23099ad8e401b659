package main

import (
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/health"
	"github.com/witan-kv/witan/cmd/witan/internal/provision"
	"github.com/witan-kv/witan/cmd/witan/internal/recovery"
)

//go:generate go test -vet=off -pgo=off -run TestCommandsPage . -rewrite-commands

// commands returns the table of all subcommands, in the order of --help.
func commands() []command.Command {
	return []command.Command{
		provision.Init(), provision.Cert(), provision.RotateKey(),
		health.Command(),
		recovery.Verify(), recovery.Restore(), recovery.Recover(),
		recovery.Changes(), recovery.Replay(), recovery.Export(), recovery.Snapshot(),
		versionCommand(), command.Help(), command.Man(), command.Completion(),
	}
}
