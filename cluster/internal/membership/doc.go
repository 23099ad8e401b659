// Package membership keeps the replicated table of a cluster's members, and makes the raft groups
// follow it.
//
// [Table] is the desired state, and [State] is the meta group's state machine around it. [Manager]
// proposes changes to the table. One [Reconciler] per group turns them into raft configuration
// changes. [Directory] tells the transport where members are and which of them to admit.
//
// The table also carries the users and roles, because they share the meta group's log.
package membership
