package io.github.witan_kv.witan;

/**
 * The timeout of a wait has passed.
 *
 * <p>For a lock, a campaign, a barrier or a claim, {@link #status} tells an answer from an outage. It is 409 if the lock
 * is held or the barrier is not full, 204 if the queue is empty, and 0 if the cluster has given no answer.
 */
public final class WaitTimeoutException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public WaitTimeoutException(String message) {
        super(message);
    }

    /** Creates the exception with its cause, which may be null. */
    public WaitTimeoutException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public WaitTimeoutException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
