// The endpoints and the credentials of a client, from its options or from the environment.

import fs from "node:fs";
import process from "node:process";
import tls from "node:tls";

import { Credentials } from "./credentials.js";
import { Endpoint } from "./endpoint.js";
import { CertificateError } from "./errors.js";

/** @typedef {import("./client.js").ClientOptions} ClientOptions */

const DEFAULT_ENDPOINT = "127.0.0.1:2379";

/**
 * @param {ClientOptions} given
 * @returns {{endpoints: Endpoint[], credentials: Credentials}}
 */
export function configure(given) {
  if (given.password !== undefined && given.passwordFile) {
    throw new TypeError("pass either password or passwordFile");
  }
  if ((given.password !== undefined || given.passwordFile) && !given.username) {
    throw new TypeError("a password needs a username");
  }
  // The credentials of the environment must reach only the endpoints of the environment.
  const options = given.endpoints === undefined ? withEnvironment(given) : given;
  const { endpoints = DEFAULT_ENDPOINT } = options;
  const urls = (typeof endpoints === "string" ? endpoints.split(",") : endpoints).map((url) => url.trim()).filter(Boolean);
  if (urls.length === 0) {
    throw new TypeError("the list of endpoints is empty");
  }
  const certificates = loadCertificates(options);
  return {
    endpoints: urls.map((url) => new Endpoint(url, certificates)),
    credentials: new Credentials(options),
  };
}

/** @param {ClientOptions} given */
function withEnvironment(given) {
  const env = process.env;
  if (!env.WITANCTL_ENDPOINTS) {
    return given;
  }
  const options = { ...given, endpoints: env.WITANCTL_ENDPOINTS, caFile: given.caFile || env.WITANCTL_CA_FILE };
  if (given.username === undefined && !given.certFile) {
    const [username, ...password] = (env.WITANCTL_USERNAME ?? "").split(":");
    options.username = username;
    options.password = password.join(":");
    if (username && !options.password) {
      options.passwordFile = env.WITANCTL_PASSWORD_FILE;
      options.password = env.WITANCTL_PASSWORD;
    }
  }
  return options;
}

/** @param {ClientOptions} options */
function loadCertificates({ caFile, certFile, keyFile }) {
  if (keyFile && !certFile) {
    throw new TypeError("a keyFile needs a certFile");
  }
  if (!caFile && !certFile) {
    return undefined;
  }
  try {
    const [ca, cert, key] = [caFile, certFile, keyFile || certFile].map((path) => (path ? fs.readFileSync(path, "utf8") : undefined));
    if (ca !== undefined && !ca.includes("CERTIFICATE-----")) { // for an empty file, Node would trust the public authorities
      throw new Error("the CA file has no certificate in PEM format");
    }
    tls.createSecureContext({ ca, cert, key }); // it fails now, and not at the first request
    // As in witanctl, a named file may hold an issuing CA without its root.
    return { ca, cert, key, allowPartialTrustChain: ca !== undefined };
  } catch (error) {
    const files = [caFile, certFile, keyFile].filter(Boolean).join(", ");
    throw new CertificateError(`the certificates in ${files} cannot be loaded: ${error}`, { cause: error });
  }
}
