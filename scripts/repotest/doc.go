// Package repotest tests the repository itself: which package imports which,
// and whether the pages and sections that the code and the docs cite exist.
package repotest
