// Package settinglog logs problems with the operator's settings at every log level. An operator who
// asks for a quiet log must still learn that a setting has no effect, or why the member does not start.
package settinglog

import "github.com/rs/zerolog"

// Of returns a copy of log that writes warnings and errors, unless log is disabled.
func Of(log zerolog.Logger) *zerolog.Logger {
	if log.GetLevel() == zerolog.Disabled {
		return &log
	}
	return new(log.Level(zerolog.WarnLevel))
}
