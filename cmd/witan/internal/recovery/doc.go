// Package recovery has the commands on backups, archives and the data directories of stopped members, and those
// of etcdutl. They choose the source and report; packages cluster/offline and cluster/archive do the work.
package recovery
