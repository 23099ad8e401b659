package io.github.witan_kv.witan;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Set;

/** How names, values and durations are written in requests. */
final class Wire {
    private static final Set<String> MISREAD_PARTS = Set.of("", ".", "..");
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private Wire() {}

    /** Returns key, unless the server would clean it into another key, as it does with /users/eve/.. and /users/. */
    static String checkKey(String key) {
        if (!key.startsWith("/")) {
            throw new InvalidNameException("the key '" + key + "' must begin with a slash");
        }
        for (String part : key.substring(1).split("/", -1)) {
            if (MISREAD_PARTS.contains(part)) {
                throw new InvalidNameException("the key '" + key + "' has a part that is empty, '.' or '..', so it would name another key");
            }
        }
        return checkUnicode(key);
    }

    /** Like checkKey, for reads. It accepts / and a final slash, and returns the key without that slash. */
    static String checkDirectory(String key) {
        if (key.equals("/")) {
            return "";
        }
        return checkKey(key.endsWith("/") ? key.substring(0, key.length() - 1) : key);
    }

    /** Returns the name of a lock, a queue or the like as one part of a URL's path. */
    static String namePath(String name) {
        if (MISREAD_PARTS.contains(name) || name.contains("/")) {
            throw new InvalidNameException("the name '" + name + "' must not be empty, '.' or '..', or contain a slash");
        }
        return quote(checkUnicode(name));
    }

    private static String checkUnicode(String name) {
        if (!isUnicode(name)) {
            throw new InvalidNameException("the name '" + name + "' has half of a surrogate pair");
        }
        return name;
    }

    /** String.getBytes would turn half of a surrogate pair into a question mark. */
    private static boolean isUnicode(String text) {
        return text.codePoints().noneMatch(point -> point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE);
    }

    static String quote(String text) {
        return quote(bytes(text));
    }

    static String quote(byte[] data) {
        StringBuilder quoted = new StringBuilder();
        for (byte b : data) {
            boolean isPlain = b > 0 && (Character.isLetterOrDigit(b) || "-._~/".indexOf(b) >= 0);
            if (isPlain) {
                quoted.append((char) b);
            } else {
                quoted.append('%').append(HEX.toHexDigits(b));
            }
        }
        return quoted.toString();
    }

    static byte[] bytes(String text) {
        if (!isUnicode(text)) {
            throw new IllegalArgumentException("the text has half of a surrogate pair, which UTF-8 cannot represent");
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns as many whole characters as fit into limit bytes of UTF-8. It skips half of a surrogate pair. */
    static byte[] firstBytes(String text, int limit) {
        ByteBuffer start = ByteBuffer.allocate(limit);
        StandardCharsets.UTF_8.newEncoder().onMalformedInput(CodingErrorAction.IGNORE).encode(CharBuffer.wrap(text), start, true);
        return Arrays.copyOf(start.array(), start.position());
    }

    static String text(byte[] data, String owner) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(data)).toString();
        } catch (CharacterCodingException e) {
            throw new InvalidValueException("the value of " + owner + " is not UTF-8 text; use its data instead");
        }
    }

    static String base64(byte[] data) {
        return Base64.getEncoder().encodeToString(data);
    }

    static String duration(double seconds) {
        return (long) Math.ceil(seconds * 1000) + "ms";
    }
}
