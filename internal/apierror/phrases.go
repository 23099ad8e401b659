package apierror

// Phrases by which witan's own clients recognize an error that has no code of its own. Released clients look for
// them too, so their texts must not change.
const (
	// PhraseSeveralGroups is in the cause of a batch whose keys belong to more than one key group.
	PhraseSeveralGroups = "are in different key groups"
	// PhraseBatchTooLarge begins the cause of a batch that is too much work for the store.
	PhraseBatchTooLarge = "the batch touches more than"
	// PhraseAuthUnconfirmed is in the message that authentication was enabled while a member was unreachable.
	PhraseAuthUnconfirmed = "enabled, but not confirmed"
	// PhraseOwnCopy is in the message by which a member without a quorum offers a backup of its own copy.
	PhraseOwnCopy = "stale=true"
	// PhraseNoV3 is in the error of a member without the v3 group.
	PhraseNoV3 = "the v3 API is not served yet: "
	// PhraseVersionTooLow follows PhraseNoV3 if the cluster's version is the reason.
	PhraseVersionTooLow = "it needs cluster version"
	// PhraseStale is in the cause of a read whose copy is older than the request allows.
	PhraseStale = "within maxStale"
	// PhraseBadCredentials is etcd's cause for a wrong or missing password.
	PhraseBadCredentials = "Insufficient credentials"
)
