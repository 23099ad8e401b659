package io.github.witan_kv.witan;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Immutable options and conditions of a write. Each method returns a changed copy. */
public final class WriteOptions {
    private final Map<String, Object> parameters; // by their names in the API

    /** Creates the options of an unconditional write without a TTL. */
    public WriteOptions() {
        this(Map.of());
    }

    private WriteOptions(Map<String, Object> parameters) {
        this.parameters = parameters;
    }

    /**
     * Makes a set key expire. The time is rounded up to whole seconds.
     *
     * @throws IllegalArgumentException unless the duration is positive
     */
    public WriteOptions ttl(Duration ttl) {
        return with("ttl", (long) Math.ceil(Time.positive(ttl, "the TTL")));
    }

    /** Requires that the key exists, or that it does not. It applies to set and check. */
    public WriteOptions prevExist(boolean exists) {
        return with("prevExist", exists);
    }

    /**
     * Requires that the key has this modifiedIndex.
     *
     * @throws IllegalArgumentException if the index is less than 1
     */
    public WriteOptions prevIndex(long index) {
        if (index < 1) {
            throw new IllegalArgumentException("prevIndex must be a key's modifiedIndex; the server would take 0 as no condition");
        }
        return with("prevIndex", index);
    }

    /** Requires that the key has this value. */
    public WriteOptions prevValue(String value) {
        return prevValue(Wire.bytes(value));
    }

    /** Requires that the key has these bytes. */
    public WriteOptions prevValue(byte[] data) {
        return with("prevValue", data.clone());
    }

    /** Lets delete remove a directory with all its keys. */
    public WriteOptions recursive() {
        return with("recursive", true);
    }

    Map<String, Object> ofSet() {
        return without("set", "recursive");
    }

    Map<String, Object> ofDelete() {
        return without("delete", "ttl", "prevExist");
    }

    Map<String, Object> ofCheck() {
        return without("check", "ttl", "recursive");
    }

    boolean compares() {
        return parameters.containsKey("prevIndex") || parameters.containsKey("prevValue");
    }

    /** Returns a copy of the parameters. It rejects those that the server would ignore. */
    private Map<String, Object> without(String call, String... names) {
        for (String name : names) {
            if (parameters.containsKey(name)) {
                throw new IllegalArgumentException(name + " does not apply to " + call);
            }
        }
        return new LinkedHashMap<>(parameters);
    }

    private WriteOptions with(String name, Object value) {
        Map<String, Object> changed = new LinkedHashMap<>(parameters);
        changed.put(name, value);
        return new WriteOptions(changed);
    }
}
