package io.github.witan_kv.witan;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Deep copies of settings. They have the same types whichever parser has read them, and are compared by content. */
final class SettingsValues {
    private static final int MAX_DEPTH = 200;

    private SettingsValues() {}

    static Map<String, Object> copy(Map<?, ?> values) {
        return copyMap(values, 0);
    }

    /** Throws IllegalArgumentException before the stack overflows, as it would for YAML that contains itself. */
    static void checkDepth(int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException("it is nested too deeply");
        }
    }

    private static Map<String, Object> copyMap(Map<?, ?> map, int depth) {
        Map<String, Object> copy = new LinkedHashMap<>();
        map.forEach((name, value) -> copy.put(String.valueOf(name), copyValue(value, depth + 1)));
        return copy;
    }

    private static List<Object> copyList(Collection<?> items, int depth) {
        List<Object> copy = new ArrayList<>();
        items.forEach(item -> copy.add(copyValue(item, depth + 1)));
        return copy;
    }

    private static Object copyValue(Object value, int depth) {
        checkDepth(depth);
        if (value instanceof Map<?, ?> map) {
            return copyMap(map, depth);
        }
        if (value instanceof Collection<?> items) {
            return copyList(items, depth);
        }
        if (value instanceof Object[] items) {
            return copyList(Arrays.asList(items), depth);
        }
        if (value instanceof byte[] data) {
            return ByteBuffer.wrap(data.clone());
        }
        if (value instanceof ByteBuffer data) {
            return ByteBuffer.allocate(data.remaining()).put(data.duplicate()).flip();
        }
        if (value instanceof Date date) {
            return date.clone();
        }
        if (value instanceof Number number && fitsLong(number)) {
            return number.longValue();
        }
        return value;
    }

    private static boolean fitsLong(Number number) {
        if (number instanceof BigInteger big) {
            return big.bitLength() < Long.SIZE;
        }
        return number instanceof Integer || number instanceof Short || number instanceof Byte;
    }
}
