// Package generatortest tests docs/generators.md. It runs the page's commands on a member's OpenAPI document, compiles
// each client, and runs the same story with all of them. It also compares their signatures with those of the last release.
//
// The tests download the generators, so they have the tag e2e, and only make generators runs them.
package generatortest
