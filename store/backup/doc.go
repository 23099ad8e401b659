// Package backup reads and writes witan's backup files.
//
// A backup holds the key tree at one index, the v3 key space with its leases at one revision,
// and the users and roles of both APIs, but no history. The package does not depend on the storage
// engine, so tools can use it.
//
// # File format
//
//	block 'H'                 header, as JSON
//	block 'A', …              Info.Auth in pieces, if there is any
//	block 'U', …              Info.FlatAuth, likewise
//	block 'L' zstd frame, …   chunks of leases, only with Info.HasFlat
//	block 'K' zstd frame, …   chunks of v3 keys, likewise
//	block 'C' zstd frame, …   chunks of nodes
//	block 'E'                 trailer, as JSON: numbers of records, SHA-256 of all earlier bytes
//	skippable zstd frame      only with Info.Snapshot: zeros to a multiple of 512, SHA-256 of all earlier bytes
//
// A block has 512 bytes: the header of a skippable zstd frame (magic and length, 4 bytes each),
// the letter, the content, zeros, and the CRC-32C of all that. Because the size is fixed, a reader
// can distinguish a truncated file from a modified one. The whole file is valid zstd.
//
// The block before a chunk holds its number (8 bytes), and the compressed length, uncompressed
// length and CRC-32C of the frame that follows (4 bytes each). Numbers in blocks are
// little-endian. A frame is a sequence of records. A node is:
//
//	flags (1: directory, 2: TTL), key, created index, modified index - created index
//	nanoseconds left, expiration    only with a TTL
//	value                           only for a file
//
// These numbers are varints, and a string is preceded by its length. Nodes are sorted by the
// length of their parent's key and then by their own key, so a directory precedes its children.
// Leases have no order, and v3 keys are sorted bytewise:
//
//	id, TTL in seconds, nanoseconds left
//	key, create revision, mod revision - create revision, version, lease, value
package backup
