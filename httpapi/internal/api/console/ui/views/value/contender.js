// Recognizes the keys with which clients hold or await a lock or an election. No route tells that for the keys of a
// file, so this is a copy of contender.Is, and TestE2EConsoleKnowsContenders compares the two.

const V2_NAME = /(^|\/)[^/-]{26,}-0*[1-9]\d*s[^/]*$/;

/** @type {(node: import("./store.js").Expiry & {key: string, dir?: boolean}) => boolean} a lease is in decimal */
export function isContender({ key, dir, ttl, lease }) {
  if (lease) return key.endsWith(BigInt(lease).toString(16)) || key.endsWith(".cooldown");
  return !dir && Boolean(ttl) && (V2_NAME.test(key) || key.endsWith("/_cooldown"));
}
