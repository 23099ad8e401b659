// Package links injects network faults between the members of a cluster.
//
// Each member advertises a TCP proxy, its front, in place of its peer port. The transports of witan
// and etcd both send the sender's ID in a header, so the proxy can treat each direction between two
// members separately. It can drop, hold, delay or throttle bytes, reset connections, or leave them
// half-open. Each fault is a Layer, and layers can be added and removed in any order.
package links
