// Command witan runs one member of a witan cluster, or a gateway to one.
//
// It takes etcd's flags and ETCD_* variables; `witan --help` lists them. commands.go has the table of
// subcommands, which docs/commands.md describes.
//
// This package only connects the parts: run parses the settings, service.serve chooses between
// member and gateway, and member.go and gateway.go open and close the parts in order. Code that can
// be tested without a server is in packages below internal:
//
//	config    the flag table; parsing and validation of settings
//	command   the parser, help, completion and manual page of the subcommands
//	provision the subcommands that write keys and certificates
//	recovery  the subcommands on backups, archives and stopped members
//	health    the subcommand health
//	backups   scheduled backups, in a directory or in S3 (package s3)
//	memlimit  the memory limit of the process and of the Go heap
//	fdlimit   the share of file descriptors that clients may use
//	systemd   readiness, watchdog and journal
//	workdir   a workaround that must run before Dragonboat is initialized
package main
