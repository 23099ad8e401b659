// Compares lists of lines with Myers' algorithm, in bounded time.

/** @typedef {{a: number, removed: number, b: number, added: number}} Change lines from a of the old list give way to lines from b of the new */

// Past either bound, all between the first and the last difference is one change.
const MOST_EDITS = 2000;
const MOST_STEPS = 10_000_000;

/** @type {(a: ArrayLike<string>, b: ArrayLike<string>) => [head: number, tail: number]} how much is equal at each end */
export function commonEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let head = 0, tail = 0;
  while (head < most && a[head] === b[head]) head++;
  while (head + tail < most && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return [head, tail];
}

/** @type {(a: string[], b: string[]) => Change[]} in order, and with equal lines between them */
export function diff(a, b) {
  const [head, tail] = commonEnds(a, b);
  const n = a.length - tail, m = b.length - tail;
  /** @type {Int32Array[]} reach[d][i] is how far in a one gets with d edits, of which i remove a line */
  const reach = [];
  /** @type {(d: number, i: number) => boolean} whether the last of those edits adds a line */
  const adds = (d, i) => i === 0 || (i < d && reach[d - 1][i - 1] < reach[d - 1][i]);
  for (let d = 0, steps = 0; d <= MOST_EDITS && steps < MOST_STEPS; d++) {
    reach.push(new Int32Array(d + 1));
    for (let i = 0; i <= d && steps < MOST_STEPS; i++) {
      let x = d === 0 ? head : adds(d, i) ? reach[d - 1][i] : reach[d - 1][i - 1] + 1;
      const shift = d - 2 * i;
      for (; x < n && x + shift < m && a[x] === b[x + shift]; x++) steps++;
      reach[d][i] = x;
      if (x >= n && x + shift >= m) return trace(d, i);
    }
  }
  return [{ a: head, removed: n - head, b: head, added: m - head }];

  /** @type {(d: number, i: number) => Change[]} follows the edits back from the end */
  function trace(d, i) {
    /** @type {Change[]} */
    const changes = [];
    for (; d > 0; d--) {
      const removed = adds(d, i) ? 0 : 1;
      i -= removed;
      const x = reach[d - 1][i];
      const change = { a: x, removed, b: x + d - 1 - 2 * i, added: 1 - removed };
      const next = changes[0];
      if (next?.a === x + removed && next.b === change.b + change.added) {
        changes[0] = { ...change, removed: removed + next.removed, added: change.added + next.added };
      } else {
        changes.unshift(change);
      }
    }
    return changes;
  }
}
