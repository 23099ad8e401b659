// Package repotest tests the repository itself: which package imports which,
// whether the pages and sections that the code and the docs cite exist, and
// whether the Makefile agrees with the code.
package repotest
