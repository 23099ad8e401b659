package apierror

// V2Code is the errorCode of a response of the v2 API (docs/internals/v2-contract.md §3.1).
type V2Code int

// The codes that this server responds with.
const (
	V2KeyNotFound   V2Code = 100
	V2CompareFailed V2Code = 101
	V2NotFile       V2Code = 102
	V2NotDir        V2Code = 104
	V2NodeExist     V2Code = 105
	V2RootReadOnly  V2Code = 107
	V2DirNotEmpty   V2Code = 108
	V2Unauthorized  V2Code = 110

	V2PrevValueRequired V2Code = 201
	V2TTLNaN            V2Code = 202
	V2IndexNaN          V2Code = 203
	V2InvalidField      V2Code = 209
	V2InvalidForm       V2Code = 210
	V2RefreshValue      V2Code = 211
	V2RefreshTTLNeeded  V2Code = 212

	V2RaftInternal V2Code = 300

	V2WatcherCleared    V2Code = 400
	V2EventIndexCleared V2Code = 401
)

var v2Messages = map[V2Code]string{
	V2KeyNotFound:       "Key not found",
	V2CompareFailed:     "Compare failed",
	V2NotFile:           "Not a file",
	V2NotDir:            "Not a directory",
	V2NodeExist:         "Key already exists",
	V2RootReadOnly:      "Root is read only",
	V2DirNotEmpty:       "Directory not empty",
	V2Unauthorized:      "The request requires user authentication",
	V2PrevValueRequired: "PrevValue is Required in POST form",
	V2TTLNaN:            "The given TTL in POST form is not a number",
	V2IndexNaN:          "The given index in POST form is not a number",
	V2InvalidField:      "Invalid field",
	V2InvalidForm:       "Invalid POST form",
	V2RefreshValue:      "Value provided on refresh",
	V2RefreshTTLNeeded:  "A TTL must be provided on refresh",
	V2RaftInternal:      "Raft Internal Error",
	V2WatcherCleared:    "watcher is cleared due to etcd recovery",
	V2EventIndexCleared: "The event in requested index is outdated and cleared",
}

// Message returns the text that etcd sends for the code, byte for byte, or "" for an unknown code.
func (c V2Code) Message() string { return v2Messages[c] }
