package io.github.witan_kv.witan;

/** A write may have been applied, or may be applied later. */
public final class OutcomeUnknownException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public OutcomeUnknownException(String message) {
        super(message);
    }

    /** Creates the exception with its cause, which may be null. */
    public OutcomeUnknownException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public OutcomeUnknownException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
