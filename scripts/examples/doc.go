// Package examples has the scripts that `make example` runs, one for each guide in
// docs/guides, and their tests. lib.sh is the frame that they share. faults.sh
// runs the scripts of the guides while things go wrong.
package examples
