// Package v2code has the error codes of etcd's v2 API, and their texts
// (docs/internals/v2-contract.md §3.1).
package v2code

// Code is the errorCode of a response.
type Code int

// The codes that this server answers with.
const (
	KeyNotFound   Code = 100
	CompareFailed Code = 101
	NotFile       Code = 102
	NotDir        Code = 104
	NodeExist     Code = 105
	RootReadOnly  Code = 107
	DirNotEmpty   Code = 108
	Unauthorized  Code = 110

	PrevValueRequired Code = 201
	TTLNaN            Code = 202
	IndexNaN          Code = 203
	InvalidField      Code = 209
	InvalidForm       Code = 210
	RefreshValue      Code = 211
	RefreshTTLNeeded  Code = 212

	RaftInternal Code = 300

	WatcherCleared    Code = 400
	EventIndexCleared Code = 401
)

var messages = map[Code]string{
	KeyNotFound:       "Key not found",
	CompareFailed:     "Compare failed",
	NotFile:           "Not a file",
	NotDir:            "Not a directory",
	NodeExist:         "Key already exists",
	RootReadOnly:      "Root is read only",
	DirNotEmpty:       "Directory not empty",
	Unauthorized:      "The request requires user authentication",
	PrevValueRequired: "PrevValue is Required in POST form",
	TTLNaN:            "The given TTL in POST form is not a number",
	IndexNaN:          "The given index in POST form is not a number",
	InvalidField:      "Invalid field",
	InvalidForm:       "Invalid POST form",
	RefreshValue:      "Value provided on refresh",
	RefreshTTLNeeded:  "A TTL must be provided on refresh",
	RaftInternal:      "Raft Internal Error",
	WatcherCleared:    "watcher is cleared due to etcd recovery",
	EventIndexCleared: "The event in requested index is outdated and cleared",
}

// Message returns the text that etcd sends for the code, byte for byte, or "" for an unknown code.
func (c Code) Message() string { return messages[c] }
