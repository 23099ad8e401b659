// Package badgerguard runs a Badger database and reports the failures that Badger hides.
//
// Badger treats some damaged files as empty, only logs some disk errors, and crashes the process
// on others. A replica must instead return the right data or stop. [Open] therefore verifies the
// files before Badger reads them, a [Writer] allocates disk space before Badger needs it, and
// [DB.Err] reports the errors that Badger has only logged.
//
// README.md lists each hidden failure, the defence against it, and the test of that defence.
package badgerguard
