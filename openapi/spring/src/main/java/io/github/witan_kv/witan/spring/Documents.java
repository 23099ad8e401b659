package io.github.witan_kv.witan.spring;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.util.StringUtils;

/** Turns a file or a directory into Spring's properties. */
final class Documents {
    private static final Pattern LIST_POSITION = Pattern.compile("0|[1-9][0-9]*");

    private Documents() {}

    static boolean isYaml(String key) {
        return StringUtils.endsWithIgnoreCase(key, ".yaml")
                || StringUtils.endsWithIgnoreCase(key, ".yml");
    }

    static boolean isProperties(String key) {
        return StringUtils.endsWithIgnoreCase(key, ".properties");
    }

    /** Returns the properties of each document. For a broken file, it throws what the parser throws. */
    static List<Map<String, ?>> ofFile(String key, String text) {
        Resource file = new ByteArrayResource(text.getBytes(StandardCharsets.UTF_8), key);
        List<PropertySource<?>> sources;
        try {
            sources = isYaml(key)
                    ? new YamlPropertySourceLoader().load(key, file)
                    : new PropertiesPropertySourceLoader().load(key, file, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new IllegalArgumentException("Cannot parse " + key, e);
        }
        List<Map<String, ?>> documents = new ArrayList<>();
        sources.forEach(source -> documents.add(((MapPropertySource) source).getSource()));
        return documents;
    }

    /** Returns a property for each key that has text, and passes the other keys to onBinary. */
    static Map<String, ?> ofDirectory(Map<String, Object> values, Consumer<String> onBinary) {
        Map<String, Object> properties = new LinkedHashMap<>();
        // Sorted, so that every instance makes the same choice between db.host and db/host.
        new TreeMap<>(values).forEach((path, value) -> {
            if (value instanceof String) {
                properties.put(propertyName(path), value);
            } else {
                onBinary.accept(path);
            }
        });
        return properties;
    }

    /** Turns routes/0/path into routes[0].path, which is its name in the YAML that was loaded. */
    private static String propertyName(String path) {
        StringBuilder name = new StringBuilder();
        for (String part : path.split("/")) {
            if (LIST_POSITION.matcher(part).matches()) {
                name.append('[').append(part).append(']');
            } else if (name.isEmpty() || part.startsWith("[")) {
                name.append(part);
            } else {
                name.append('.').append(part);
            }
        }
        return name.toString();
    }
}
