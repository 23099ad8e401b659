// Package etcdclients tests etcd's client libraries for Java, JavaScript, Rust and Python. It runs one story with each
// library, first on etcd 3.7 as the control and then on witan, and compares the outcomes.
//
// Each library has a program in testdata. The program reads the name of a step and its arguments from a line of standard
// input, performs the step, and prints one line with the outcome. story_test.go lists the steps and their outcomes, and
// disturbs the cluster between them. clients_test.go lists the steps that a library cannot pass on etcd either.
//
// The libraries must be installed first, so the test has the tag e2e, and only make etcd-clients runs it.
package etcdclients
