package io.github.witan_kv.witan;

import com.google.gson.JsonObject;
import java.util.Map;
import java.util.Objects;

/** An immutable operation of a batch. */
public final class Op {
    final JsonObject json;

    Op(JsonObject json) {
        this.json = json;
    }

    /**
     * Writes a key.
     *
     * @throws InvalidNameException if the server would change the key
     */
    public static Op set(String key, String value) {
        return set(key, value, new WriteOptions());
    }

    /**
     * Writes a key with a TTL or a condition.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws IllegalArgumentException if an option does not apply to set
     */
    public static Op set(String key, String value, WriteOptions options) {
        return set(key, Wire.bytes(value), options);
    }

    /**
     * Writes bytes.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws IllegalArgumentException if an option does not apply to set
     */
    public static Op set(String key, byte[] data, WriteOptions options) {
        Map<String, Object> parameters = options.ofSet();
        parameters.put("value", Objects.requireNonNull(data, "data"));
        Object mustExist = parameters.remove("prevExist"); // in a batch, the operation's name says it
        if (Boolean.FALSE.equals(mustExist)) {
            return of("create", key, parameters);
        }
        if (options.compares()) {
            return of("compareAndSwap", key, parameters);
        }
        return of(mustExist == null ? "set" : "update", key, parameters);
    }

    /**
     * Deletes a key.
     *
     * @throws InvalidNameException if the server would change the key
     */
    public static Op delete(String key) {
        return delete(key, new WriteOptions());
    }

    /**
     * Deletes a directory, or a key with a condition.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws IllegalArgumentException if an option does not apply to delete
     */
    public static Op delete(String key, WriteOptions options) {
        return of(options.compares() ? "compareAndDelete" : "delete", key, options.ofDelete());
    }

    /**
     * Makes the batch fail unless the conditions are met.
     *
     * @throws InvalidNameException if the server would change the key
     * @throws IllegalArgumentException if an option does not apply to check
     */
    public static Op check(String key, WriteOptions conditions) {
        return of("check", key, conditions.ofCheck());
    }

    private static Op of(String op, String key, Map<String, Object> parameters) {
        JsonObject json = new JsonObject();
        json.addProperty("op", op);
        json.addProperty("key", Wire.checkKey(key));
        parameters.forEach((name, value) -> {
            if (value instanceof byte[] data) {
                json.addProperty(name, Wire.base64(data));
                json.addProperty("encoding", "base64");
            } else if (value instanceof Boolean flag) {
                json.addProperty(name, flag);
            } else {
                json.addProperty(name, (Long) value);
            }
        });
        return new Op(json);
    }
}
