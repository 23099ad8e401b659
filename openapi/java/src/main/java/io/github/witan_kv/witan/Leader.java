package io.github.witan_kv.witan;

import java.util.Arrays;

/** The leader of an election, with its fencing token. */
public record Leader(long token, byte[] data) {
    /**
     * Returns the value as text.
     *
     * @throws InvalidValueException if it is not UTF-8
     */
    public String value() {
        return Wire.text(data, "the leader");
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Leader that && token == that.token && Arrays.equals(data, that.data);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(token);
    }
}
