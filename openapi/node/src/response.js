// A member's response, and the error that it stands for.

import { AuthError, ConflictError, HistoryClearedError, NotFoundError, WitanError } from "./errors.js";

const ERROR_OF_CODE = new Map([
  [100, NotFoundError],
  [101, ConflictError],
  [105, ConflictError],
  [110, AuthError],
  [401, HistoryClearedError],
]);

const utf8 = new TextDecoder();

export class Response {
  /** An earlier copy of the request may have taken effect. */
  repeated = false;

  /**
   * @param {import("./endpoint.js").Endpoint} endpoint
   * @param {number} status
   * @param {Record<string, unknown>} headers
   * @param {Uint8Array} body
   */
  constructor(endpoint, status, headers, body) {
    this.endpoint = endpoint;
    this.status = status;
    this.headers = headers;
    this.body = body;
  }

  /** A number is exact for indexes and tokens, because the server keeps them far below 2^53. */
  get index() {
    return Number(this.headers["x-etcd-index"] ?? 0);
  }

  /**
   * Returns the body of a successful response, and throws the error of any other.
   * @returns {any}
   */
  json() {
    if (this.status >= 300) {
      throw this.error();
    }
    const fields = this.#fields();
    if (!fields) {
      throw new WitanError("the response is not JSON; is the endpoint a client URL of witan?", { status: this.status });
    }
    return fields;
  }

  error() {
    const fields = this.#fields();
    if (!fields?.message) { // from a proxy
      const Kind = this.status === 401 ? AuthError : WitanError;
      return new Kind(`HTTP status ${this.status}: ${utf8.decode(this.body.subarray(0, 200)).trim()}`, { status: this.status });
    }
    const Kind = ERROR_OF_CODE.get(fields.errorCode) ?? (this.status === 401 ? AuthError : WitanError);
    const message = fields.cause ? `${fields.message}: ${fields.cause}` : fields.message;
    return new Kind(message, { status: this.status, code: fields.errorCode, op: fields.op });
  }

  #fields() {
    try {
      return JSON.parse(utf8.decode(this.body));
    } catch {
      return undefined;
    }
  }
}
