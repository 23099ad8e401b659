package io.github.witan_kv.witan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * A user's password, which may come from a file that changes while the program runs. A missing permission looks like a
 * wrong password, so the file's password replaces the one in use only after it has succeeded where that one has failed.
 */
final class Credentials {
    private static final double REREAD_INTERVAL = 2;

    private final String username;
    private final Path file; // null for a fixed password
    private volatile String inUse;

    // Guarded by this.
    private String inFile;
    private double nextRead = Double.NEGATIVE_INFINITY;

    private Credentials(String username, String password, Path file) {
        this.username = username;
        this.file = file;
        inUse = password;
        inFile = password;
    }

    static Credentials of(String username, String password) {
        return new Credentials(username, password, null);
    }

    static Credentials ofFile(String username, Path file) {
        return new Credentials(username, read(file), file);
    }

    /** Calls attempt with the header's value. A refused request has had no effect, so it is safe to repeat. */
    Response send(Function<String, Response> attempt) {
        String used = inUse;
        Response response = attempt.apply(header(used));
        if (response.status() != 401) {
            return response;
        }
        String other = reread();
        if (other.equals(used)) {
            return response;
        }
        Response repeated = attempt.apply(header(other));
        if (repeated.status() != 401) {
            inUse = other;
        }
        return repeated;
    }

    private String header(String password) {
        return "Basic " + Wire.base64(Wire.bytes(username + ":" + password));
    }

    private synchronized String reread() {
        boolean isDue = file != null && Time.now() >= nextRead;
        if (isDue && Files.isRegularFile(file)) { // a pipe would block
            nextRead = Time.now() + REREAD_INTERVAL;
            try {
                inFile = read(file);
            } catch (AuthException e) {
                // The file may be missing or empty while it is being replaced.
            }
        }
        return inFile;
    }

    private static String read(Path file) {
        String password;
        try {
            password = Files.readString(file).replaceAll("^\\uFEFF|[\\r\\n]+\\z", "");
        } catch (IOException e) {
            throw new AuthException("the password file " + file + " cannot be read as UTF-8: " + e);
        }
        if (password.isEmpty()) {
            throw new AuthException("the password file " + file + " is empty");
        }
        return password;
    }
}
