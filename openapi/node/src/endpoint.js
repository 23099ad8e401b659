// HTTP requests to one member, over connections that are reused. Unlike fetch, node:http neither normalises a path nor
// follows a redirect, and it tells whether a failed request may have been sent.

import { Buffer } from "node:buffer";
import http from "node:http";
import https from "node:https";
import { TLSSocket } from "node:tls";

import { scheduleTimeout } from "./clock.js";
import { AuthError, CertificateError, OutcomeUnknownError, UnavailableError } from "./errors.js";
import { Response } from "./response.js";
import { Scope } from "./scope.js";

const CONNECT_TIMEOUT = 3000;
const MAX_IDLE_CONNECTIONS = 16;

// If a name has several addresses, Node gives each but the last at least this time to connect.
const ADDRESS_TIMEOUT = 250;

/** @typedef {{ca?: string, cert?: string, key?: string, allowPartialTrustChain: boolean}} Certificates */
/** @typedef {{method: string, target: string, headers: Record<string, string>, body?: Uint8Array}} Outgoing */

/**
 * Reports whether another member might succeed where one has failed with this error.
 * @param {unknown} error
 * @returns {error is import("./errors.js").WitanError}
 */
export function isMemberFailure(error) {
  return error instanceof UnavailableError || error instanceof OutcomeUnknownError || error instanceof CertificateError;
}

/** A client URL. */
export class Endpoint {
  #address;
  #prefix;
  #isSecure;
  #agent;
  /**
   * The open connections that are ready for a request.
   * @type {Set<import("node:net").Socket>}
   */
  #established = new Set();

  /**
   * @param {string} url
   * @param {Certificates} [certificates]
   */
  constructor(url, certificates) {
    if (url.includes("@")) { // the message must not repeat the URL
      throw new TypeError("an endpoint must not contain a password; pass username and password instead");
    }
    const defaultScheme = certificates ? "https" : "http";
    this.url = url.includes("://") ? url : `${defaultScheme}://${url}`;
    if (!/^https?:\/\/[^/]/i.test(this.url)) {
      throw new TypeError(`the endpoint ${url} must be HOST:PORT, or a URL with http or https`);
    }
    const { protocol, hostname, port, pathname } = new URL(this.url);
    this.#address = { hostname: hostname.replace(/^\[|\]$/g, ""), port };
    this.#prefix = pathname.replace(/\/+$/, "");
    this.#isSecure = protocol === "https:";
    const options = { keepAlive: true, maxFreeSockets: MAX_IDLE_CONNECTIONS };
    this.#agent = this.#isSecure ? new https.Agent({ ...options, ...certificates, rejectUnauthorized: true }) : new http.Agent(options);
  }

  /**
   * Makes one attempt, and returns any response that another member would give too. It throws OutcomeUnknownError if
   * the request may have had an effect, and otherwise UnavailableError or CertificateError.
   * @param {Scope} scope
   * @param {Outgoing} outgoing
   * @param {number} timeout
   */
  async send(scope, outgoing, timeout) {
    const response = await this.#fetch(scope, outgoing, timeout);
    const hasFailed = response.status >= 500 && response.status !== 501;
    if (!hasFailed && response.status !== 429) {
      return response;
    }
    if (hasFailed) {
      this.#closeIdleConnections(); // by now, that of this response is among them
    }
    const error = response.error();
    if (error instanceof AuthError) { // too many wrong passwords
      throw error;
    }
    // A 503 without Retry-After may come from a proxy that has passed the request on.
    const wasDeclined = response.status === 429 || (response.status === 503 && "retry-after" in response.headers);
    const Kind = wasDeclined ? UnavailableError : OutcomeUnknownError;
    throw new Kind(`${this.url}: ${error.message}`, error);
  }

  /** Resolves when the connections are closed. */
  async close() {
    const closing = [...this.#established].map((socket) => new Promise((resolve) => socket.once("close", resolve)));
    this.#agent.destroy();
    await Promise.all(closing);
  }

  /**
   * If the event loop is blocked for ADDRESS_TIMEOUT while Node connects, Node gives up an address that works. Nothing
   * was sent then, so the request gets a second try.
   * @param {Scope} scope
   * @param {Outgoing} outgoing
   * @param {number} timeout
   */
  async #fetch(scope, outgoing, timeout) {
    const exchange = () => {
      scope.check();
      const attempt = new Scope(scope);
      return this.#exchange(attempt, outgoing, timeout).finally(() => attempt.cancel());
    };
    const start = performance.now(); // the library's own clock reads the uptime, which would slow every request
    try {
      return await exchange();
    } catch (error) {
      const allAddressesHaveFailed = error instanceof UnavailableError && Array.isArray(Object(error.cause).errors);
      if (allAddressesHaveFailed && performance.now() - start >= ADDRESS_TIMEOUT) {
        return exchange();
      }
      throw error;
    }
  }

  /**
   * @param {Scope} attempt The caller cancels it afterwards, which stops the timers.
   * @param {Outgoing} outgoing
   * @param {number} timeout
   * @returns {Promise<Response>}
   */
  #exchange(attempt, outgoing, timeout) {
    const { method, target, headers, body } = outgoing;
    return new Promise((resolve, reject) => {
      const path = this.#prefix + target;
      const request = (this.#isSecure ? https : http).request({ ...this.#address, agent: this.#agent, method, path, headers });
      let isSent = false;
      let isWriteOverOldTLS = false;
      let hasEnded = false; // destroying the request emits a further error, which says nothing about the member

      /** @param {Error} failure */
      const end = (failure) => {
        hasEnded = true;
        reject(this.#classify(failure, request.socket, { isSent, isWriteOverOldTLS }));
        // The member removes a waiter only when its connection closes. A request without a socket is destroyed when it
        // gets one, because Node would otherwise keep that connection, and #established would never learn of it.
        if (request.socket) {
          request.destroy();
        }
      };
      /** @param {Error} failure */
      const fail = (failure) => {
        if (!hasEnded) {
          end(failure);
          this.#closeIdleConnections();
        }
      };
      // The request is held back until the connection is ready, so that an earlier failure certainly has no effect.
      const transmit = () => {
        if (!request.destroyed) {
          isSent = true;
          isWriteOverOldTLS = method !== "GET" && request.socket instanceof TLSSocket && request.socket.getProtocol() !== "TLSv1.3";
          request.end(body);
        }
      };

      const ignoreCancellation = attempt.onCancel(() => end(new Error("the request was cancelled")));
      attempt.onCancel(scheduleTimeout(timeout, () => fail(new Error(`no response within ${Math.round(timeout)} ms`))));
      request.on("error", (failure) => {
        if (hasEnded || isSent || !request.reusedSocket) {
          fail(failure);
          return;
        }
        // The member has just closed this idle connection, so the request starts again on a new one.
        hasEnded = true;
        this.#closeIdleConnections();
        resolve(this.#exchange(attempt, outgoing, timeout));
      });
      request.on("socket", (socket) => {
        if (hasEnded) {
          request.destroy();
          return;
        }
        if (this.#established.has(socket)) {
          transmit();
          return;
        }
        const stopTimer = scheduleTimeout(CONNECT_TIMEOUT, () => fail(new Error(`no connection within ${CONNECT_TIMEOUT} ms`)));
        attempt.onCancel(stopTimer);
        socket.once(this.#isSecure ? "secureConnect" : "connect", () => {
          stopTimer();
          this.#remember(socket);
          transmit();
        });
      });
      request.on("response", (reply) => {
        /** @type {Uint8Array[]} */
        const chunks = [];
        reply.on("error", fail);
        reply.on("data", (chunk) => chunks.push(chunk));
        reply.on("end", () => {
          hasEnded = true;
          ignoreCancellation();
          if (!request.writableFinished) { // the member has answered without reading the whole body
            request.destroy();
          }
          resolve(new Response(this, reply.statusCode ?? 0, reply.headers, Buffer.concat(chunks)));
        });
      });
    });
  }

  /** Behind a load balancer, they may all lead to the member that has failed, and each retry would take another one. */
  #closeIdleConnections() {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) {
      socket.destroy();
    }
  }

  /** @param {import("node:net").Socket} socket */
  #remember(socket) {
    this.#established.add(socket);
    socket.once("close", () => this.#established.delete(socket));
  }

  /**
   * @param {Error & {code?: string}} failure
   * @param {object | null} socket
   * @param {{isSent: boolean, isWriteOverOldTLS: boolean}} progress
   */
  #classify(failure, socket, { isSent, isWriteOverOldTLS }) {
    const message = `${this.url}: ${failure.message.trim() || failure.code}`;
    const isUntrusted = socket !== null && Boolean(Reflect.get(socket, "authorizationError"));
    // With TLS 1.3, the server's alert about the client's certificate arrives only after the request.
    // TLS 1.2 has no alert for a missing certificate, so a server sends "handshake failure".
    const isRejected = /alert (\w+ )?certificate|alert unknown ca|alert handshake failure/.test(failure.message);
    // An error of the HTTP parser carries the peer's bytes, and a peer that echoes has sent our password back.
    const details = "rawPacket" in failure ? {} : { cause: failure };
    // Before TLS 1.3, a proxy can pass a write on, and then reject the certificate in a second handshake.
    if ((isUntrusted || isRejected) && !isWriteOverOldTLS) {
      return new CertificateError(message, details);
    }
    return isSent ? new OutcomeUnknownError(message, details) : new UnavailableError(message, details);
  }
}
