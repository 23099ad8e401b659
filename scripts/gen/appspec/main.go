// Command appspec derives the OpenAPI document for applications from the full one. It is run by
// "go generate ./openapi".
//
// The full document describes everything that the server accepts, including forms, streams and
// responses with several shapes, and most generators mistranslate some of that. The derived document
// has only everyday operations, each with one JSON form.
package main

import (
	"fmt"
	"os"

	"github.com/witan-kv/witan/openapi"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: appspec OUTPUT.json")
		os.Exit(2)
	}
	text, err := derive(openapi.YAML(), selections)
	if err == nil {
		err = os.WriteFile(os.Args[1], text, 0o644)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "appspec:", err)
		os.Exit(1)
	}
}
