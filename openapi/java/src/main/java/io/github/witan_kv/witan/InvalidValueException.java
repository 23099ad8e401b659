package io.github.witan_kv.witan;

/** A stored value does not have the requested type. */
public final class InvalidValueException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public InvalidValueException(String message) {
        super(message);
    }
}
