// Package treefile handles the files that hold a tree of keys: dumps in JSON
// and YAML, plain nested documents, backups, and snapshots of etcd 0.4.
package treefile
