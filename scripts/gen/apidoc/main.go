// Command apidoc writes docs/api.md from the OpenAPI document. It is run by
// "go generate ./openapi".
//
// An operation's x-curl is a console session that is copied to the page. A test
// in cmd/witan runs all of them, in the order of the page, against a new member.
package main

import (
	"fmt"
	"os"

	"github.com/witan-kv/witan/openapi"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: apidoc OUTPUT.md")
		os.Exit(2)
	}
	text, err := render(openapi.YAML())
	if err == nil {
		err = os.WriteFile(os.Args[1], []byte(text), 0o644)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "apidoc:", err)
		os.Exit(1)
	}
}
