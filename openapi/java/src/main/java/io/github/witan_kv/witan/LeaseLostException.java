package io.github.witan_kv.witan;

/** Somebody else may hold the lock, the leadership or the job by now. */
public final class LeaseLostException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public LeaseLostException(String message) {
        super(message);
    }
}
