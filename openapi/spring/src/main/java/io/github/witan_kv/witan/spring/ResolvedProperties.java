package io.github.witan_kv.witan.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.env.RandomValuePropertySource;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;

/**
 * The properties of an environment at one moment, with their placeholders resolved. The names that
 * Spring reports for a refresh are not enough, because they omit a property whose placeholder has changed.
 */
final class ResolvedProperties {
    /** The spelling is part of the value, because Spring's names ignore case, and the keys of a map do not. */
    private record Value(List<String> spelling, String text) {}

    private final Map<ConfigurationPropertyName, List<Value>> values = new HashMap<>();

    ResolvedProperties(ConfigurableEnvironment live) {
        ConfigurableEnvironment environment = withoutRandomValues(live);
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource names) {
                names.forEach(name -> add(name, source.getConfigurationProperty(name), environment));
            }
        }
    }

    /** Returns the names of the properties that were added, changed or removed. */
    Set<ConfigurationPropertyName> changesSince(ResolvedProperties earlier) {
        Set<ConfigurationPropertyName> names = new HashSet<>();
        Stream.concat(values.keySet().stream(), earlier.values.keySet().stream())
                .filter(name -> !Objects.equals(values.get(name), earlier.values.get(name)))
                .forEach(names::add);
        return names;
    }

    /** Otherwise ${random.uuid} would count as a change in every refresh. */
    private static ConfigurableEnvironment withoutRandomValues(ConfigurableEnvironment live) {
        ConfigurableEnvironment copy = new AbstractEnvironment() {};
        for (PropertySource<?> source : live.getPropertySources()) {
            boolean wrapsAll = ConfigurationPropertySources.isAttachedConfigurationPropertySource(source);
            if (!wrapsAll && !(source instanceof RandomValuePropertySource)) {
                copy.getPropertySources().addLast(source);
            }
        }
        ConfigurationPropertySources.attach(copy);
        return copy;
    }

    private void add(ConfigurationPropertyName name, ConfigurationProperty property, ConfigurableEnvironment environment) {
        // A list replaces another as a whole, so [a] over [a, b] is a change, although no element differs.
        boolean isInList = positions(name).anyMatch(name::isNumericIndex);
        boolean isOverridden = values.containsKey(name) && !isInList;
        if (property == null || isOverridden) {
            return;
        }
        List<String> spelling = positions(name).mapToObj(i -> name.getElement(i, Form.ORIGINAL)).toList();
        String text = resolve(property.getValue().toString(), environment);
        values.computeIfAbsent(name, unused -> new ArrayList<>()).add(new Value(spelling, text));
    }

    private static IntStream positions(ConfigurationPropertyName name) {
        return IntStream.range(0, name.getNumberOfElements());
    }

    private static String resolve(String text, ConfigurableEnvironment environment) {
        try {
            return environment.resolvePlaceholders(text);
        } catch (IllegalArgumentException circular) { // it matters only to a bean that uses the property
            return text;
        }
    }
}
