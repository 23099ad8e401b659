package io.github.witan_kv.witan;

/** Changes or messages were missed, because the cluster no longer has them. */
public final class HistoryClearedException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public HistoryClearedException(String message) {
        super(message);
    }

    /** Creates the exception of a response, with its {@link #status}, {@link #code} and {@link #op}. */
    public HistoryClearedException(String message, int status, int code, int op) {
        super(message, status, code, op);
    }
}
