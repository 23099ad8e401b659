// A user's password, which may come from a file that changes while the program runs. A missing permission looks like a
// wrong password, so the file's password replaces the one in use only after it has succeeded where that one has failed.

import fs from "node:fs";
import path from "node:path";

import { now } from "./clock.js";
import { AuthError } from "./errors.js";
import { toBase64 } from "./wire.js";

/** @typedef {import("./response.js").Response} Response */

const REREAD_INTERVAL = 2000;

const utf8 = new TextDecoder("utf-8", { fatal: true });

export class Credentials {
  #username;
  #file;
  #inUse;
  #inFile;
  #nextRead = -Infinity;

  /** @param {{username?: string, password?: string, passwordFile?: string}} options Without a username, requests are anonymous. */
  constructor({ username, password = "", passwordFile }) {
    this.#username = username;
    this.#file = passwordFile ? path.resolve(passwordFile) : undefined;
    this.#inUse = this.#file ? readPassword(this.#file) : password;
    this.#inFile = this.#inUse;
  }

  /**
   * Calls attempt with the header. A refused request has had no effect, so it is safe to repeat.
   * @param {(authorization: Record<string, string>) => Promise<Response>} attempt
   */
  async send(attempt) {
    const used = this.#inUse;
    const response = await attempt(this.#header(used));
    if (response.status !== 401) {
      return response;
    }
    const other = this.#reread();
    if (other === used) {
      return response;
    }
    const repeated = await attempt(this.#header(other));
    if (repeated.status !== 401) {
      this.#inUse = other;
    }
    return repeated;
  }

  /**
   * @param {string} password
   * @returns {Record<string, string>}
   */
  #header(password) {
    return this.#username ? { Authorization: `Basic ${toBase64(`${this.#username}:${password}`)}` } : {};
  }

  #reread() {
    if (this.#file && now() >= this.#nextRead) {
      this.#nextRead = now() + REREAD_INTERVAL;
      try {
        if (fs.statSync(this.#file).isFile()) { // a pipe would block
          this.#inFile = readPassword(this.#file);
        }
      } catch {
        // The file may be missing or empty while it is being replaced.
      }
    }
    return this.#inFile;
  }
}

/** @param {string} file */
function readPassword(file) {
  let password;
  try {
    password = utf8.decode(fs.readFileSync(file)).replace(/[\r\n]+$/, "");
  } catch (error) {
    throw new AuthError(`the password file ${file} cannot be read: ${error}`, { cause: error });
  }
  if (!password) {
    throw new AuthError(`the password file ${file} is empty`);
  }
  return password;
}
