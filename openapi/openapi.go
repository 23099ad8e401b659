// Package openapi holds the description of the HTTP API, in OpenAPI 3.0.3. It is not generated;
// tests in httpapi compare it with the server's routes and responses. A smaller document for
// applications is generated from it.
package openapi

import (
	_ "embed" // for the document
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/internal/buildinfo"
)

//go:generate go run ../scripts/gen/apidoc ../docs/api.md
//go:generate go run ../scripts/gen/appspec openapi-app.json

//go:embed openapi.yaml
var document string

//go:embed openapi-app.json
var appDocument string

// AppJSON returns the document for applications, which has only the everyday operations.
func AppJSON() string { return appDocument }

// YAML returns the document with witan's version filled in. It has no aliases: SnakeYAML
// allows only 50, and ogen none inside an example.
func YAML() string { return asYAML() }

var asYAML = sync.OnceValue(func() string {
	text, err := yaml.Dump(parse(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		panic(fmt.Sprintf("openapi: the document cannot be written: %v", err)) // a test writes it
	}
	return string(text)
})

// parse returns the root of the document as it is served.
func parse() *yaml.Node {
	text := strings.Replace(document, "0.0.0 # a server puts its own version here", buildinfo.Version, 1)
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		panic(fmt.Sprintf("openapi: the document is not YAML: %v", err)) // a test reads it
	}
	return expand(doc.Content[0])
}

// expand replaces each alias by the node that it names. It drops the comments, which are about the source.
func expand(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias // it stands earlier, so it is expanded already
	}
	n.Anchor, n.HeadComment, n.LineComment, n.FootComment = "", "", "", ""
	for i, child := range n.Content {
		n.Content[i] = expand(child)
	}
	return n
}

// JSON returns the document in JSON, for tools that read no YAML. It is made
// when it is first asked for.
func JSON() string { return asJSON() }

var asJSON = sync.OnceValue(func() string { return string(appendJSON(nil, parse())) + "\n" })

// appendJSON keeps the order of mappings, because viewers show paths, fields and
// media types in that order.
func appendJSON(b []byte, n *yaml.Node) []byte {
	switch n.Kind {
	case yaml.MappingNode:
		return append(appendItems(append(b, '{'), n.Content, ",:"), '}')
	case yaml.SequenceNode:
		return append(appendItems(append(b, '['), n.Content, ","), ']')
	}
	var value any
	errDecode := n.Decode(&value)
	text, errEncode := json.Marshal(value)
	if err := errors.Join(errDecode, errEncode); err != nil {
		panic(fmt.Sprintf("openapi: line %d cannot be written as JSON: %v", n.Line, err))
	}
	return append(b, text...)
}

// appendItems puts the separators before the items in turn, but none before the first.
func appendItems(b []byte, items []*yaml.Node, separators string) []byte {
	for i, item := range items {
		if i > 0 {
			b = append(b, separators[i%len(separators)])
		}
		b = appendJSON(b, item)
	}
	return b
}
