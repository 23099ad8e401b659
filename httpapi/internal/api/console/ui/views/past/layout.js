// Tells the keys of queues and topics from settings in the same directories. It is a copy of coord.FitsLayout, and
// TestE2ERollbackKnowsTheLayout compares the two.

/** The directories of which a rollback of all keys spares a part. Otherwise waiting jobs would go, and finished ones come back. */
export const SPARED = ["/queues/", "/topics/"];

const LAYOUT = [
  /^\/(queues|topics)\/(.*\/)?(\d{20}|_sweep|_requests\/.+)$/s,
  /^\/queues\/(.*\/)?(jobs|claims|tries|delayed|failed|failed\/_reasons)\/[^/]+$/s,
  /^\/topics\/(.*\/)?(_last|_skip|_subscribers\/.+)$/s,
];

/** @type {(key: string) => boolean} whether a key with a value is part of a queue or a topic */
export const fitsLayout = (key) => LAYOUT.some((pattern) => pattern.test(key));

/** @type {(key: string) => boolean} a copy of service.IsDownKey */
export const isDownKey = (key) => /^\/services\/[^_/][^/]*\/_down(\/|$)/.test(key);

/** @type {(key: string) => boolean} a copy of service.IsStateKey: down records, drains and overrides describe the present */
export const isServiceState = (key) => isDownKey(key) || /^\/services\/_(drained|weights)(\/|$)/.test(key);
