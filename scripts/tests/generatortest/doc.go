// Package generatortest tests docs/generators.md. It runs the page's commands on a member's OpenAPI document for
// applications, compiles each client, and runs the same story with all of them. Clients of the full document are only
// compiled, and their signatures are compared with those of the last release.
//
// The tests download the generators, so they have the tag e2e, and only make generators runs them.
package generatortest
