package main

const introduction = "The everyday requests of witan's v2 API: keys, settings, services, locks, elections, queues and topics. " +
	"To write a key, use `batch`. Every member describes its whole API in `/openapi.yaml`."

// selection names an operation of the full document, and what to keep of it.
type selection struct {
	id string
	// parameters lists the optional parameters. Java's methods take them in this order, so adding one to a
	// released operation breaks the programs whose client is generated again.
	parameters string
	// statuses lists the responses. All other errors are described by 4XX and 5XX.
	statuses string
	// description replaces the first paragraph of the full description, where that mentions something left out.
	description string
	// objectBody describes a body that may be any bytes as a JSON object. Generators disagree on how to send
	// text, and several put it in quotes.
	objectBody bool
}

var selections = []selection{
	{id: "getKey", parameters: "recursive quorum", statuses: "200"},
	{
		id: "deleteKey", parameters: "recursive prevIndex prevValue", statuses: "200",
		description: "To delete a directory and its contents, set `recursive=true`. " +
			"As in a URL, a segment `..` means the parent directory. If a key comes from a user, delete it with `batch`, which refuses that.",
	},
	{id: "batch", statuses: "200"},
	{id: "getEvents", parameters: "prefix since limit wait timeout", statuses: "200"},

	{id: "getSettings", parameters: "wait view timeout", statuses: "200"},
	{id: "putSettings", parameters: "dryRun view prune", statuses: "200"},

	{id: "listServices", parameters: "tag", statuses: "200"},
	{
		id: "getService", parameters: "tag wait view timeout", statuses: "200",
		description: "If the service does not exist, the list is empty.",
	},
	{id: "registerInstance", parameters: "ttl", statuses: "200 201"},
	{id: "updateInstance", statuses: "200"},
	{id: "deregisterInstance", statuses: "200"},

	{
		id: "acquireLock", parameters: "ttl limit wait timeout Idempotency-Key", statuses: "201 409",
		description: "Waiting clients acquire the lock in the order in which they arrived. Renew the lock before `ttl` expires.",
	},
	{id: "getLock", statuses: "200"},
	{id: "renewLock", parameters: "ttl", statuses: "200"},
	{id: "releaseLock", statuses: "200"},

	{id: "campaign", parameters: "ttl wait timeout Idempotency-Key", statuses: "201 409", objectBody: true},
	{id: "getElection", parameters: "wait token timeout", statuses: "200"},
	{id: "renewLeadership", parameters: "ttl", statuses: "200"},
	{id: "resign", statuses: "200"},

	{id: "addJobs", parameters: "delay maxDepth Idempotency-Key", statuses: "201"},
	{id: "claimJobs", parameters: "count maxTries ttl wait timeout Idempotency-Key", statuses: "201 204"},
	{id: "renewClaim", parameters: "ttl", statuses: "200"},
	{id: "finishJob", parameters: "retry fail unused Idempotency-Key", statuses: "200"},
	{id: "getQueue", statuses: "200"},

	{id: "publishMessage", parameters: "keep Idempotency-Key", statuses: "201", objectBody: true},
	{id: "readMessages", parameters: "after subscriber limit wait timeout", statuses: "200"},
	{id: "setSubscriber", parameters: "position", statuses: "200"},
}

// rewordings replaces the summaries, and the descriptions of parameters and responses, that mention something left out.
var rewordings = map[string]string{
	"getKey summary":    "Read a key, or list a directory",
	"getKey 200":        "The key or directory.",
	"getEvents timeout": "How long to wait for a change, such as `30s`.",
	"listServices 200":  "The services.",
	"getService 200":    "The instances.",
	"getService view":   "When you set `wait`, pass the `view` from your previous response. If the instances have changed since then, the server responds immediately.",
}

// omittedFields lists the fields of responses that only the operations and parameters left out can produce.
var omittedFields = map[string][]string{
	"Error":            {"reason", "keys"},
	"Event":            {"count"},
	"Instance":         {"down"},
	"JobState":         {"was"},
	"Service":          {"down"},
	"ServiceInstances": {"down", "drains"},
	"ServiceList":      {"drains", "partial"},
}
