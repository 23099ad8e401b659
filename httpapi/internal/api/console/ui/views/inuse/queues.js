// Queues, and the jobs of one.

import { fetchJSON } from "../../core/api.js";
import { h } from "../../core/dom.js";
import { formatDuration, formatTime } from "../../core/format.js";
import { mayBelow } from "../../core/session.js";
import { badge, empty } from "../../core/widgets.js";
import { ROWS } from "./list.js";
import {
  LIST_COUNT, PAGE_COUNT, actionButton, alarming, byName, capped, figures, keyLink, noneYet, pageLink, partLinks, pathOf, previewOf, readOnly, short, showButton,
} from "./parts.js";

/** @type {import("./parts.js").Use} */
export const queues = {
  id: "queues",
  title: "Queues",
  list: () => ({
    ...byName("queues", ROWS), noun: "queue", columns: ["Queue", "Ready", "Claimed", "Delayed", "Failed"],
    row(queue) {
      const [ready, claimed, delayed, failed] = counts(queue, LIST_COUNT);
      return [pageLink("queues", queue.name), ready, claimed, delayed, alarming("bad", failed)];
    },
    none: () => noneYet("queues", "No queues found", "queue push mail hello"),
  }),
  page: (name, part) => jobList(name, part === "failed"),
};

/** @typedef {import("./parts.js").Valued & {id: string, state: string, tries: number, age?: number, due?: string, reason?: string}} Job */

/** @type {Record<string, [import("../../core/widgets.js").Tone, string]>} */
const STATES = { ready: ["plain", "Ready"], claimed: ["good", "Claimed"], delayed: ["info", "Delayed"], failed: ["bad", "Failed"] };

/**
 * @param {string} name of the queue
 * @param {boolean} onlyFailed
 * @returns {import("./list.js").List<Job>}
 */
function jobList(name, onlyFailed) {
  const part = onlyFailed ? "failed" : undefined, dir = `/queues/${name}`;
  return {
    noun: onlyFailed ? "failed job" : "job",
    columns: ["Value", "Job", "State", "Attempts", "Age", ""],
    async read(cursor, signal) {
      const [queue, { jobs, after }] = await Promise.all([
        fetchJSON({ path: pathOf("queues", name), query: { maxCount: PAGE_COUNT } }, signal),
        fetchJSON({ path: pathOf("queues", name, part ?? "jobs"), query: { after: cursor.after, limit: ROWS } }, signal)]);
      const [Ready, Claimed, Delayed, Failed] = counts(queue, PAGE_COUNT);
      const total = queue.failed + (onlyFailed ? 0 : queue.ready + queue.claimed + queue.delayed);
      return {
        items: jobs, after, total: queue.atLeast ? undefined : total,
        above: [figures({ Ready, Claimed, Delayed, Failed }), readOnly(dir, "retry or delete a job"),
          partLinks("queues", name, { "All jobs": undefined, "Failed jobs": "failed" }, part)],
      };
    },
    row: (job, refresh) => [
      [h("span", { class: "mono" }, previewOf(name, job)), job.reason && h("p", { class: "muted reason" }, "Reason: ", short(job.reason.replace(/\s+/g, " "))),
        job.due && h("p", { class: "muted" }, "Due at ", formatTime(new Date(job.due)))],
      job.state === "failed" ? keyLink("v2", `${dir}/failed/${job.id}`, job.id) : h("span", { class: "mono" }, short(job.id)),
      badge(...STATES[job.state] ?? ["plain", job.state]), job.tries, job.age === undefined ? "unknown" : formatDuration(job.age),
      [showButton("job", job), ...(mayBelow("v2", "write", dir) ? actions(name, job, refresh) : [])]],
    none: () => empty(onlyFailed ? "No failed jobs" : "The queue is empty"),
  };
}

/**
 * @param {string} name of the queue
 * @param {Job} job
 * @param {() => void} refresh
 * @returns {HTMLElement[]}
 */
function actions(name, job, refresh) {
  /** @type {(action: string, means: string, call: import("../../core/api.js").Call) => HTMLElement} */
  const button = (action, means, call) => actionButton({
    action, danger: call.method === "DELETE", title: `${action} the job ${short(job.id)}`, content: [h("pre", {}, previewOf(name, job)), h("p", {}, means)], call: () => call,
  }, refresh);
  if (job.state !== "failed") {
    return [button("Delete", "The job will be deleted. If a worker has claimed it, the worker continues until it next renews its claim.", { method: "DELETE", path: pathOf("queues", name, "jobs", job.id) })];
  }
  const path = pathOf("queues", name, "failed", job.id); // 404 if somebody has retried the job meanwhile
  return [
    button("Retry", "The job will return to the queue, where a worker can claim it immediately.", { method: "POST", path: `${path}/retry` }),
    button("Delete", "The job will be deleted, and no worker will run it.", { method: "DELETE", path })];
}

/**
 * @param {{ready: number, claimed: number, delayed: number, failed: number, atLeast?: boolean}} queue
 * @param {number} most where the server has stopped counting, if atLeast
 * @returns {string[]} the four counts
 */
function counts({ ready, claimed, delayed, failed, atLeast }, most) {
  const cut = atLeast && ready + delayed >= most; // the count of delayed jobs adds those that are due to ready
  return [capped(ready, cut && ready > 0), capped(claimed), capped(delayed, cut && delayed > 0), capped(failed, atLeast && failed >= most)];
}
