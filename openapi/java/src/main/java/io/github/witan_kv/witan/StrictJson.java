package io.github.witan_kv.witan;

import com.google.gson.stream.JsonReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a JSON file that a person has written. Its errors never quote the text, which may hold passwords. */
final class StrictJson {
    private StrictJson() {}

    /** Throws IllegalArgumentException unless text is exactly one JSON object. */
    static Map<String, Object> parseObject(String text) {
        rejectWhatGsonAllows(text);
        try (JsonReader reader = new JsonReader(new StringReader(text))) {
            Map<String, Object> object = readObject(reader, 0);
            reader.peek(); // it fails if anything follows
            return object;
        } catch (IOException | IllegalStateException | NumberFormatException e) {
            Matcher place = Pattern.compile(" at line \\d+ column \\d+").matcher(String.valueOf(e.getMessage()));
            throw new IllegalArgumentException("it must be a JSON object, but has an error" + (place.find() ? place.group() : ""));
        }
    }

    /** Even when it is not lenient, Gson 2.10 accepts TRUE, control characters in strings, and unknown escapes. */
    private static void rejectWhatGsonAllows(String text) {
        boolean inString = false;
        boolean isEscaped = false;
        char previous = ' ';
        for (char c : text.toCharArray()) {
            boolean isValid = true;
            if (isEscaped) {
                isValid = "\"\\/bfnrtu".indexOf(c) >= 0;
                isEscaped = false;
            } else if (c == '"') {
                inString = !inString;
            } else if (inString) {
                isValid = c >= ' ';
                isEscaped = c == '\\';
            } else if (Character.isUpperCase(c)) {
                isValid = c == 'E' && Character.isDigit(previous);
            }
            if (!isValid) {
                throw new IllegalArgumentException("it has a character that JSON does not allow there");
            }
            previous = c;
        }
    }

    private static Object read(JsonReader reader, int depth) throws IOException {
        SettingsValues.checkDepth(depth);
        return switch (reader.peek()) {
            case BEGIN_OBJECT -> readObject(reader, depth);
            case BEGIN_ARRAY -> readArray(reader, depth);
            case BOOLEAN -> reader.nextBoolean();
            case NUMBER -> number(reader.nextString());
            case STRING -> reader.nextString();
            default -> {
                reader.nextNull();
                yield null;
            }
        };
    }

    private static Object number(String text) {
        try {
            return Long.valueOf(text);
        } catch (NumberFormatException e) {
            return Double.valueOf(text);
        }
    }

    private static Map<String, Object> readObject(JsonReader reader, int depth) throws IOException {
        Map<String, Object> object = new LinkedHashMap<>();
        reader.beginObject();
        while (reader.hasNext()) {
            String name = reader.nextName();
            object.put(name, read(reader, depth + 1));
        }
        reader.endObject();
        return object;
    }

    private static List<Object> readArray(JsonReader reader, int depth) throws IOException {
        List<Object> array = new ArrayList<>();
        reader.beginArray();
        while (reader.hasNext()) {
            array.add(read(reader, depth + 1));
        }
        reader.endArray();
        return array;
    }
}
