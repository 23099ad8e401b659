// The order in which the page shows operations and fields. The document's own order cannot change, because it decides
// the signatures of generated clients.

/** The operations that lead their sections, in this order. */
const EVERYDAY = [
  "setKey", "getKey", "deleteKey", "getSettings", "putSettings", "batch", "createInOrder", "getChanges", "undo",
  "registerInstance", "getService", "listServices", "deregisterInstance",
  "acquireLock", "renewLock", "releaseLock",
  "campaign", "renewLeadership", "resign",
  "addJob", "claimJob", "renewClaim", "finishJob", "getQueue",
  "whoami", "putUser", "putRole", "enableAuth",
  "getHealth", "getReady", "getLive", "getMetrics",
  "getCluster", "getBackup", "getUsage", "getV3Usage", "getTraffic",
  "getAppDocument", "getDocument", "getDocumentJSON",
  "v3Put", "v3Range", "v3DeleteRange", "v3Txn", "v3Watch",
];

/** The operations that exist only for etcd's clients or for old links. They end their sections, in this order. */
const COMPATIBILITY = [
  "createInOrderInRoot", "putRoot", "deleteRoot",
  "listMachines",
  "setLogLevel", "getVersion",
  "getSelfStats", "getLeaderStats", "getStoreStats",
  "getConsoleRedirect", "getDocsRedirect",
  "v3KVLeaseRevoke", "v3KVLeaseTimeToLive", "v3KVLeaseLeases", "postV3beta", "getV3beta", "postV3alpha", "getV3alpha", "postV3", "getV3",
];

/** The optional fields that follow the required ones, in this order. */
const FIRST_FIELDS = ["value", "ttl", "wait", "waitIndex"];

/**
 * Returns a negative rank for a name in first, a positive one for a name in last, and otherwise 0.
 * @param {string} name
 * @param {string[]} first
 * @param {string[]} last
 * @returns {number}
 */
function rank(name, first, last) {
  return first.includes(name) ? first.indexOf(name) - first.length : last.indexOf(name) + 1;
}

/** @type {(a: string, b: string) => number} compares two operation IDs */
const compareOperations = (a, b) => rank(a, EVERYDAY, COMPATIBILITY) - rank(b, EVERYDAY, COMPATIBILITY);

/** @type {(a: Parameter, b: Parameter) => number} */
const compareFields = (a, b) => Number(b.required ?? false) - Number(a.required ?? false)
  || rank(a.name, FIRST_FIELDS, []) - rank(b.name, FIRST_FIELDS, []);
