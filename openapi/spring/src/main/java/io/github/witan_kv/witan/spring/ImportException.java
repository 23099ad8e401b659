package io.github.witan_kv.witan.spring;

/** An import has no version yet, and cannot get one. */
final class ImportException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    ImportException(String message, Exception cause) {
        super(message, cause);
    }
}
