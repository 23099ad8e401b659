// Time limits. All times in the library are in milliseconds.

import os from "node:os";

import { WaitTimeoutError } from "./errors.js";

// setTimeout fires at once if it is given more than this.
const MAX_TIMER = 2 ** 31 - 1;

// Some systems count their uptime in whole seconds, so a shorter difference proves nothing.
const MIN_SUSPENSION = 2000;

// A blocked event loop uses up at most one of this many parts of a request's timeout.
const TIMEOUT_STEPS = 10;

const uptimeAtStart = os.uptime() * 1000 - performance.now();
let suspended = 0;

/**
 * Reads a monotonic clock. Node's own stands still while the machine is suspended, but a lease expires all the same,
 * so that time is taken from the system's uptime.
 */
export function now() {
  const uptime = os.uptime() * 1000; // first, so that a pause between the two readings is not counted twice
  const running = performance.now();
  const missing = uptime - uptimeAtStart - running;
  if (missing > suspended + MIN_SUSPENSION) {
    suspended = missing;
  }
  return running + suspended;
}

/**
 * Calls action after a delay of any length, and returns a function that prevents that.
 * @param {number} delay
 * @param {() => void} action
 * @returns {() => void}
 */
export function schedule(delay, action) {
  if (delay <= MAX_TIMER) {
    const timer = setTimeout(action, Math.max(Math.ceil(delay), 0));
    return () => clearTimeout(timer);
  }
  let cancel = schedule(MAX_TIMER, () => {
    cancel = schedule(delay - MAX_TIMER, action);
  });
  return () => cancel();
}

/**
 * Like schedule, for the time that a member may take. After the event loop was blocked, Node runs overdue timers before
 * it reads the sockets, so a single timer would blame a member whose response is waiting, or which was never asked.
 * A series of short timers counts each step once, however late it ends.
 * @param {number} timeout
 * @param {() => void} action
 * @returns {() => void}
 */
export function scheduleTimeout(timeout, action) {
  const stepTime = timeout / TIMEOUT_STEPS;
  let stepsLeft = TIMEOUT_STEPS;
  let cancel = schedule(stepTime, step);
  function step() {
    stepsLeft--;
    if (stepsLeft === 0) {
      action();
    } else {
      cancel = schedule(stepTime, step);
    }
  }
  return () => cancel();
}

/** @param {number | undefined} timeout */
export function deadlineAfter(timeout) {
  return now() + (timeout ?? Infinity);
}

/**
 * @param {number} deadline
 * @param {string} subject
 */
export function checkDeadline(deadline, subject) {
  if (now() >= deadline) {
    throw new WaitTimeoutError(`the wait for ${subject} has timed out`);
  }
}

/**
 * Returns the pause before a retry. The jitter keeps many clients from returning at the same moment.
 * A single failure may be the crash of one member, which the others get over in milliseconds, so its pause is short.
 * @param {number} failures
 */
export function backoff(failures) {
  const limit = failures <= 1 ? 100 : Math.min(100 * 2 ** failures, 3000);
  return limit * (0.5 + Math.random() / 2);
}
