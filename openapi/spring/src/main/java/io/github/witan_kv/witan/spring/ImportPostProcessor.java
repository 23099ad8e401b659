package io.github.witan_kv.witan.spring;

import java.util.Map;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.bootstrap.BootstrapContext;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/** Runs after Spring has read all configuration, at the start and again in each refresh. */
final class ImportPostProcessor implements EnvironmentPostProcessor, Ordered {
    private final BootstrapContext bootstrap;

    ImportPostProcessor(BootstrapContext bootstrap) {
        this.bootstrap = bootstrap;
    }

    @Override
    public int getOrder() {
        return ConfigDataEnvironmentPostProcessor.ORDER + 1;
    }

    @Override
    public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication unused) {
        if (!bootstrap.isRegistered(Imports.class)) {
            return;
        }
        Imports imports = bootstrap.get(Imports.class);
        if (imports.live() == null) {
            imports.checkSameConnection(WitanProperties.bind(Binder.get(environment)));
            imports.attach(environment);
            return;
        }
        for (Follower each : imports.all()) {
            clearVanished(each, imports.live().getPropertySources(), environment.getPropertySources());
        }
    }

    /** A refresh replaces sources by name and never removes one, so an empty one must replace it. */
    private static void clearVanished(
            Follower subject, MutablePropertySources live, MutablePropertySources fresh) {
        // A refresh skips an import that a test's inlined properties name. That one has not vanished.
        boolean wasReloaded = fresh.contains(subject.resource.location());
        if (!wasReloaded && !subject.resource.isNested) {
            return;
        }
        for (PropertySource<?> source : live) {
            String name = source.getName();
            if (!subject.owns(name)) {
                continue;
            }
            if (source instanceof MapPropertySource document && document.getSource().isEmpty()) {
                // Otherwise a document that returns would take this place, which may now be too low.
                live.remove(name);
            } else if (!fresh.contains(name)) {
                fresh.addLast(new MapPropertySource(name, Map.of()));
            }
        }
    }
}
