package io.github.witan_kv.witan;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A key or a directory. readIndex is the index at which it was read, after which you can watch it. */
public record Node(String key, byte[] data, boolean isDirectory, Optional<Duration> ttl, long createdIndex, long modifiedIndex, long readIndex) {
    /**
     * Returns the value as text.
     *
     * @throws InvalidValueException if it is not UTF-8
     */
    public String value() {
        return Wire.text(data, key);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Node that && components().equals(that.components());
    }

    @Override
    public int hashCode() {
        return components().hashCode();
    }

    /** Unlike an array, a buffer is compared by its content. */
    private List<Object> components() {
        return List.of(key, ByteBuffer.wrap(data), isDirectory, ttl, createdIndex, modifiedIndex, readIndex);
    }
}
