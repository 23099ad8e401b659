// Command growable rewrites a client that oapi-codegen has generated, so that a new operation or
// field is a compatible change of its package.
package main

import (
	"fmt"
	"go/format"
	"log"
	"os"
	"regexp"
)

var edits = []struct{ pattern, replacement string }{
	// A new method would break the programs that implement these interfaces.
	{`(?m)^(//.*\n)*type Client(WithResponses)?Interface interface \{\n(\t.*\n|\n)*\}\n`, ""},
	{`\tClientInterface\n`, "\t*Client\n"},
	{`\bClientInterface\b`, "Client"},
	// A new field would break literals without keys, and a new slice would break ==.
	{`(?m)^type \w+ struct \{\n`, "$0\t_ [0]func()\n\n"},
	{`&ClientWithResponses\{client\}`, "&ClientWithResponses{Client: client}"},
	// The package has a comment of its own.
	{`\A// Package .*\n//\n(// Code generated .*\n)`, "$1\n"},
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: growable FILE")
	}
	if err := rewrite(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func rewrite(file string) error {
	code, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	for _, e := range edits {
		pattern := regexp.MustCompile(e.pattern)
		if !pattern.Match(code) {
			return fmt.Errorf("nothing in %s matches %s; the generator's templates may have changed", file, e.pattern)
		}
		code = pattern.ReplaceAll(code, []byte(e.replacement))
	}
	if code, err = format.Source(code); err != nil {
		return err
	}
	return os.WriteFile(file, code, 0o600)
}
