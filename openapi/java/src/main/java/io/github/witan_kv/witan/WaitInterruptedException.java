package io.github.witan_kv.witan;

/** The thread was interrupted. Its interrupt status is still set. */
public final class WaitInterruptedException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public WaitInterruptedException(String message) {
        super(message);
    }
}
