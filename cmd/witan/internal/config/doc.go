// Package config reads and validates the settings of a member or gateway.
//
// Settings come from the command line, from WITAN_* and ETCD_* environment variables and from a
// YAML file, in that order of precedence. etcd's flags are accepted, so that existing unit files,
// compose files and test harnesses keep working. All flags are declared in flags.go; see [Config].
//
// A caller runs [Parse], then [Config.Validate], and [Config.ValidateStart] before it starts a
// server. The last two report all errors at once.
package config

//go:generate go test -vet=off -run TestFlagTable . -update
