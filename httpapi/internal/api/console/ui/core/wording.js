// Rewords the error texts that the server keeps for the clients of etcd.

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
];

/** @type {(text: string) => string} */
export const reworded = (text) => REWORDINGS.reduce((result, [pattern, words]) => result.replace(pattern, words), text);
