// Rewords the texts that the server keeps for the clients of etcd, and its advice about parameters that the console's user cannot set.

/** @type {[RegExp, string][]} applied in order */
const REWORDINGS = [
  [/Raft Internal Error: (etcdserver: )?request timed out$/, "The cluster did not answer in time. If you were making a change, it may or may not have been applied"],
  [/Raft Internal Error/g, "The cluster could not complete the request"],
  [/\b(etcdserver|mvcc): /g, ""],
  [/required revision has been compacted/g, "This revision was compacted, so it is no longer in the history"],
  [/required revision is a future revision/g, "This revision does not exist yet"],
  [/database space exceeded/g, "The database has reached its size limit"],
  [/http: POST too large/g, "the body of the request is longer than --max-body-bytes"],
  [/Invalid POST form: /g, ""],
  [/the body of the request is longer than/g, "The request is larger than the server's"],

  [/, or add prune=true if the document has all settings/, ""],
  [/store it in one key with PUT \/v2\/keys\/KEY\?raw=true/, "choose New key and then From a file"],
  [/(?:The given index in POST form is not a number: )?"atIndex" is above what this member has seen; add minIndex=(\d+) to wait for it/, "Index $1 does not exist yet"],
  [/no quorum has confirmed this member's keys (?:within maxStale \((\w+)\)|for (\w+)); ask another member(?:, or accept .*[sS]tale=0)?/,
    "this member has had no quorum for $1$2, so its keys may be stale; open the console on another member"],
  [/; add skipChanged=true to revert the other keys/, "; skip the changed keys to revert the others"],
  [/, undo the index of the expiry with withoutTTL=true; .* lists it/, ", undo the expiry on the History page"],
  [/; partial=true lists the others/, ""],
  [/; list them in pages with keysOnly=true and limit/, ""],
  [/, or use force$/, ", or select the option above"],
];

/** @type {(text: string) => string} */
export const reworded = (text) => REWORDINGS.reduce((result, [pattern, words]) => result.replace(pattern, words), text);
