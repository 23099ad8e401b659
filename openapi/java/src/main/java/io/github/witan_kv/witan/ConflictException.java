package io.github.witan_kv.witan;

/** A condition of a write is not met. */
public final class ConflictException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public ConflictException(String message) {
        super(message);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public ConflictException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
