package io.github.witan_kv.witan;

/** No endpoint could serve the request. Nothing was changed, so you can try again. */
public final class UnavailableException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public UnavailableException(String message) {
        super(message);
    }

    /** Creates the exception with its cause, which may be null. */
    public UnavailableException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public UnavailableException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
