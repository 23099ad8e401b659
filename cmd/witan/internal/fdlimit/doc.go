// Package fdlimit keeps client connections from using up the file descriptors that raft and the
// store need.
//
// [Slots] caps the number of connections. [Budget] also counts the files that a member has open,
// and evicts clients when the member needs more.
package fdlimit
