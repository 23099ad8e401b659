// Package springtest runs real Spring Boot applications with the starter in openapi/spring, against three members with
// TLS and a limited user. `make spring` builds the applications from the installed jar, and then runs the tests without
// a network. Only the tests that compare files run without the tag e2e.
//
// The applications are the example's two services and those in testdata: probe is the example's shop with routes that
// show its state, gateway is Spring Cloud Gateway, and plain does not use the starter.
package springtest
