package io.github.witan_kv.witan;

/** The client or the feed is closed. */
public final class ClosedException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public ClosedException(String message) {
        super(message);
    }
}
