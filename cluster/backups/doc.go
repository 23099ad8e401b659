// Package backups keeps a member's scheduled backups in a directory or in S3. It decides when to
// make one, names and encrypts it, deletes old ones and opens them for reading. It does not know
// their format.
package backups
