// Package mirror has the commands that copy a tree from one v2 cluster to
// another: mirror and migrate (docs/migrate.md).
//
// A copy lists both sides and writes the differences. To follow, it then applies
// the source's events in order, from the index of that listing on. Whenever the
// events are not enough, because the history was cleared or the destination does
// not fit them, it compares again. A TTL refresh makes no event, so nodes with a
// TTL are also polled.
package mirror
