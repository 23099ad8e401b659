// Package child runs the commands that witanctl supervises.
//
// witanctl can be stopped or killed, and then neither renews a lease nor ends a
// command. So a second process of this program, the supervisor, stands between
// the two. It is outside witanctl's process group, finds every descendant of
// the command, and kills them all when their lease runs out or witanctl is gone.
//
// With a terminal the command stays in witanctl's process group. The shell's
// job control then treats both as one job: the command can read the terminal,
// and Ctrl-Z, fg and bg act on both. Without one the command gets a group of
// its own, so that its "kill 0" does not hit witanctl or its caller.
//
// Windows has neither process groups nor these signals, so no command is run there.
package child
