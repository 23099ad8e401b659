package io.github.witan_kv.witan;

/** The server would change or misread this key or name, so nothing was sent. */
public final class InvalidNameException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public InvalidNameException(String message) {
        super(message);
    }
}
