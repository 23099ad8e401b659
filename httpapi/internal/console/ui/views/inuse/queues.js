// Queues, and the failed jobs of one.

import { fetchJSON } from "../../core/api.js";
import { h } from "../../core/dom.js";
import { mayBelow } from "../../core/session.js";
import { empty } from "../../core/widgets.js";
import { ROWS } from "./list.js";
import { LIST_COUNT, PAGE_COUNT, actionButton, alarming, byName, capped, figures, keyLink, noneYet, pageLink, pathOf, readOnly, short, valueOf } from "./parts.js";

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
    none: () => noneYet("queues", "No queue to list", "queue push mail hello"),
  }),
  page: (name) => ({
    noun: "failed job", columns: ["Value", "Job", ""], nameOf: ({ id }) => id,
    async read(cursor, signal) {
      const [queue, { jobs, after }] = await Promise.all([
        fetchJSON({ path: pathOf("queues", name), query: { maxCount: PAGE_COUNT } }, signal),
        fetchJSON({ path: pathOf("queues", name, "failed"), query: { after: cursor.after, limit: ROWS } }, signal)]);
      const [Ready, Claimed, Delayed, Failed] = counts(queue, PAGE_COUNT);
      return { items: jobs, after, total: queue.failed, above: [figures({ Ready, Claimed, Delayed, Failed }), readOnly(`/queues/${name}`, "retry or drop a job")] };
    },
    row(job, refresh) {
      const path = pathOf("queues", name, "failed", job.id), value = short(valueOf(job));
      /** @type {(action: string, means: string, call: import("../../core/api.js").Call) => HTMLElement} */
      const button = (action, means, call) => actionButton({
        action, danger: call.method === "DELETE", title: `${action} the job ${short(job.id)}`, content: [h("pre", {}, value), h("p", {}, means)], call: () => call,
      }, refresh);
      return [h("span", { class: "mono" }, value), keyLink("v2", `/queues/${name}/failed/${job.id}`, job.id), mayBelow("v2", "write", `/queues/${name}`) && [
        button("Retry", "The job returns to the queue, and a worker can claim it at once.", { method: "POST", path: `${path}/retry` }),
        button("Drop", "The job is deleted, and no worker will run it.", { method: "DELETE", path })]];
    },
    none: () => empty("No job has failed"),
  }),
};

/**
 * @param {{ready: number, claimed: number, delayed: number, failed: number, atLeast?: boolean}} queue
 * @param {number} most where the server has stopped counting, if atLeast
 * @returns {string[]} the four counts
 */
function counts({ ready, claimed, delayed, failed, atLeast }, most) {
  const cut = atLeast && ready + delayed >= most; // the count of delayed jobs adds those that are due to ready
  return [capped(ready, cut && ready > 0), capped(claimed), capped(delayed, cut && delayed > 0), capped(failed, atLeast && failed >= most)];
}
