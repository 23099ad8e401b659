package io.github.witan_kv.witan;

/** The server's certificate is not trusted, or the server has rejected the client's. */
public final class CertificateException extends WitanException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example in a test. */
    public CertificateException(String message) {
        super(message);
    }

    /** Creates the exception with its cause, which may be null. */
    public CertificateException(String message, Throwable cause) {
        super(message, cause);
    }
}
