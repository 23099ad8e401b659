// Package treefile handles the files that hold a tree of keys: dumps in JSON and YAML, plain nested
// documents, files of settings, backups, and the exports of etcd and Consul.
//
// A file of either API can be read for either key space; see Layout.
//
// Every reader takes all of a file or rejects it. JSON and YAML are read as a stream into a packed Tree,
// so that a large file needs little more memory than its own size.
package treefile
