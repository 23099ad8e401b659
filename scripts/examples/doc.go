// Package examples has the scripts that `make example` runs, which the pages of the use
// cases in docs quote, and their tests. lib.sh is the frame that they share. faults.sh
// runs the scripts of those pages while things go wrong.
package examples
