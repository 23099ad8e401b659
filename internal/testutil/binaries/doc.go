// Package binaries runs real servers for the tests of this repository: witan,
// built from the source, and etcd where it is installed. They listen on free
// loopback ports and are killed when the test ends. Under -short such a test
// of this repository is skipped.
//
// For the tests of your own program, use [github.com/witan-kv/witan/httpapi/witantest].
package binaries
