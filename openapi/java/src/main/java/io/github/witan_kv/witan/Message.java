package io.github.witan_kv.witan;

import java.util.Arrays;

/** A message of a topic. */
public record Message(String id, byte[] data) {
    /**
     * Returns the value as text.
     *
     * @throws InvalidValueException if it is not UTF-8
     */
    public String value() {
        return Wire.text(data, "the message " + id);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Message that && id.equals(that.id) && Arrays.equals(data, that.data);
    }

    @Override
    public int hashCode() {
        return id.hashCode();
    }
}
