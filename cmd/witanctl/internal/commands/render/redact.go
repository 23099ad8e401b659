package render

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// A template's errors are logged, and any value may be a secret. So they give positions, but never quote a value.

// quotedOperand matches the errors of text/template itself that end with a value.
var quotedOperand = regexp.MustCompile(`(?s)(range can't iterate over|non-comparable types?) .*`)

func redactExecError(err error) error {
	if !quotedOperand.MatchString(err.Error()) {
		return err
	}
	return errors.New(quotedOperand.ReplaceAllString(err.Error(), "$1 (the value is not shown)"))
}

// redacted wraps a function that parses a value. what describes the values that it accepts.
func redacted[T any](parse func(string) (T, error), what string) func(string) (T, error) {
	return func(text string) (T, error) {
		value, err := parse(text)
		if err != nil {
			err = fmt.Errorf("the value is not %s%s", what, parseDetail(err))
		}
		return value, err
	}
}

// parseDetail returns a suffix with those parts of a parser's error that cannot quote its input.
func parseDetail(err error) string {
	if at, ok := errors.AsType[*yaml.LoadError](err); ok && at.Mark.Line > 0 {
		return fmt.Sprintf(" (line %d, column %d)", at.Mark.Line, at.Mark.Column)
	}
	if at, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Sprintf(" (byte %d)", at.Offset)
	}
	for _, cause := range []error{strconv.ErrRange, errManyDocuments} {
		if errors.Is(err, cause) {
			return ": " + cause.Error()
		}
	}
	return ""
}
