package io.github.witan_kv.witan;

/** The key or the setting does not exist, or the service has no instance. */
public final class NotFoundException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public NotFoundException(String message) {
        super(message);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public NotFoundException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
