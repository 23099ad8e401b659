package io.github.witan_kv.witan;

/** The password is wrong, or the user lacks permission. */
public final class AuthException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public AuthException(String message) {
        super(message);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public AuthException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
