package io.github.witan_kv.witan;

/** The cluster was wiped or restored, so its values may be older than those that the client has seen. */
public final class ClusterReplacedException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public ClusterReplacedException(String message) {
        super(message);
    }
}
