package io.github.witan_kv.witan;

/** Thrown by a {@link SettingsOptions.Parser} to have the library's error say where a file is broken. */
public final class SyntaxException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Keeps only the type of the parser's own error, because its message may quote a password. Both counts begin at 1. */
    public SyntaxException(Exception error, int line, int column) {
        super(error.getClass().getSimpleName() + " at line " + line + ", column " + column);
    }
}
