// Where settings come from: the keys of a directory, or a file in one key.

import { parseJSON, parseWith } from "./document.js";
import { MAX_STALE, Poller } from "./poll.js";
import { fromBase64, quote, toBytes } from "./wire.js";

/** @typedef {import("./scope.js").Scope} Scope */
/** @typedef {import("./session.js").Session} Session */

/** One key for each setting. All values are text. */
export class DirectorySource {
  hasTypes = false;
  #view = "";

  /**
   * @param {Session} session
   * @param {string} key
   */
  constructor(session, key) {
    this.key = key || "/";
    this.path = "/v2/settings" + quote(this.key);
    this.poller = new Poller(session, key + "/");
  }

  /**
   * Returns the settings, or null if they do not exist. After the first call, it waits for a change.
   * @param {Scope} scope
   */
  async fetch(scope) {
    const query = this.#view && this.poller.cluster ? { wait: true, view: this.#view } : {};
    const { view, exists, values, base64 = {} } = (await this.poller.read(scope, this.path, query)).json();
    this.#view = view;
    return exists ? toBytes(JSON.stringify({ values, base64 })) : null;
  }

  /**
   * @param {Uint8Array} body
   * @returns {Record<string, unknown>}
   */
  parse(body) {
    const { values, base64 = {} } = parseJSON(body, this.key);
    const names = new TextDecoder("utf-8", { ignoreBOM: true });
    const binary = Object.entries(base64).map(([name, data]) => [names.decode(fromBase64(name)), new Uint8Array(fromBase64(data))]);
    return { ...Object.fromEntries(binary), ...values };
  }
}

/** A file in one key. It is JSON, unless the caller has passed a parser. */
export class FileSource {
  hasTypes = true;
  #isCurrent = false;
  #parser;

  /**
   * @param {Session} session
   * @param {string} key
   * @param {import("./document.js").Parser} [parser]
   */
  constructor(session, key, parser) {
    this.#parser = parser;
    this.key = key;
    this.path = "/v2/keys" + quote(key);
    this.poller = new Poller(session, key);
  }

  /** @param {Scope} scope */
  async fetch(scope) {
    while (this.#isCurrent) {
      this.#isCurrent = false; // after an error, the file is read again too
      const change = await this.poller.read(scope, this.path, { wait: true, waitIndex: this.poller.index + 1, maxStale: MAX_STALE });
      this.#isCurrent = change.status === 204;
    }
    const response = await this.poller.read(scope, this.path, { quorum: true, raw: true });
    if (response.status !== 200 && response.status !== 404) {
      throw response.error();
    }
    this.#isCurrent = true;
    return response.status === 200 ? response.body : null;
  }

  /**
   * @param {Uint8Array} body
   * @returns {Record<string, unknown>}
   */
  parse(body) {
    return this.#parser ? parseWith(this.#parser, body, this.key) : parseJSON(body, this.key);
  }
}
