package io.github.witan_kv.witan;

/** The base of all errors. If the server has rejected a request, the text has the server's message. */
public class WitanException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private final int code;
    private final int op;

    /** Creates the exception, for example in a test. */
    public WitanException(String message) {
        this(message, 0, 0, -1);
    }

    /** Creates the exception with its cause, which may be null. */
    public WitanException(String message, Throwable cause) {
        super(message, cause);
        status = 0;
        code = 0;
        op = -1;
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public WitanException(String message, int status, int code, int op) {
        super(message);
        this.status = status;
        this.code = code;
        this.op = op;
    }

    /** Returns the HTTP status, or 0. */
    public int status() {
        return status;
    }

    /** Returns the API's error code, or 0. */
    public int code() {
        return code;
    }

    /** Returns the position of a batch's failed operation, or -1. */
    public int op() {
        return op;
    }
}
