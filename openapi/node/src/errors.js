// The errors of the library. Each spells out its name, because a bundler may rename the classes.

/** The base of all errors. If the server has rejected a request, the text has the server's message. */
export class WitanError extends Error {
  name = "WitanError";

  /**
   * @param {string} message
   * @param {{status?: number, code?: number, op?: number, cause?: unknown}} [details]
   */
  constructor(message, details = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    /** The HTTP status, or 0. */
    this.status = details.status ?? 0;
    /** The API's error code, or 0. */
    this.code = details.code ?? 0;
    /** The position of a batch's failed operation. */
    this.op = details.op;
  }
}

/** The key or the setting does not exist, or the service has no instance. */
export class NotFoundError extends WitanError {
  name = "NotFoundError";
}

/** A condition of a write is not met. */
export class ConflictError extends WitanError {
  name = "ConflictError";
}

/** The password is wrong, or the user lacks permission. */
export class AuthError extends WitanError {
  name = "AuthError";
}

/** The server's certificate is not trusted, or the server has rejected the client's. */
export class CertificateError extends WitanError {
  name = "CertificateError";
}

/** No endpoint could serve the request. Nothing was changed, so you can try again. */
export class UnavailableError extends WitanError {
  name = "UnavailableError";
}

/** A write may have been applied, or may be applied later. */
export class OutcomeUnknownError extends WitanError {
  name = "OutcomeUnknownError";
}

/**
 * The timeout of a wait has passed. For a lock, a leadership, a barrier or a job, status is 409 or 204 if the cluster
 * has refused it, and 0 if the cluster has given no answer.
 */
export class WaitTimeoutError extends WitanError {
  name = "WaitTimeoutError";
}

/** Somebody else may hold the lock, the leadership or the job by now. */
export class LeaseLostError extends WitanError {
  name = "LeaseLostError";
}

/** Changes or messages were missed, because the cluster no longer has them. */
export class HistoryClearedError extends WitanError {
  name = "HistoryClearedError";
}

/** The cluster was wiped or restored, so its values may be older than those that the client has seen. */
export class ClusterReplacedError extends WitanError {
  name = "ClusterReplacedError";
}

/** The server would change or misread this key or name, so nothing was sent. */
export class InvalidNameError extends WitanError {
  name = "InvalidNameError";
}

/** A stored value does not have the requested type, or a settings file cannot be parsed. */
export class InvalidValueError extends WitanError {
  name = "InvalidValueError";
}

/** The client is closed. */
export class ClosedError extends WitanError {
  name = "ClosedError";
}
