package io.github.witan_kv.witan.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/**
 * Applies logging.level after a refresh. Spring Cloud does so too, but it keeps a level that was
 * removed, and takes a group such as "web" for the name of a logger.
 */
final class LoggingLevels {
    private static final Log LOG = LogFactory.getLog(LoggingLevels.class);
    private static final Bindable<Map<String, LogLevel>> LEVELS =
            Bindable.mapOf(String.class, LogLevel.class);

    private final Environment environment;
    private final LoggingSystem system;
    private final LoggerGroups groups;
    private Map<String, LogLevel> applied; // guarded by this

    LoggingLevels(Environment environment, LoggingSystem system, LoggerGroups groups) {
        this.environment = environment;
        this.system = system;
        this.groups = groups;
        applied = read();
    }

    /** It runs first, because a bean that cannot be rebound stops the later listeners. */
    @EventListener(EnvironmentChangeEvent.class)
    @Order(Ordered.HIGHEST_PRECEDENCE)
    synchronized void apply() {
        Map<String, LogLevel> levels;
        try {
            levels = read();
        } catch (BindException e) {
            LOG.error(e.getMessage() + ". The service cannot restart until you use one of "
                    + system.getSupportedLogLevels());
            return;
        }
        for (String logger : applied.keySet()) {
            if (!levels.containsKey(logger)) {
                // The root has no parent to inherit from.
                boolean isRoot = logger.equals(LoggingSystem.ROOT_LOGGER_NAME);
                set(logger, isRoot ? LogLevel.INFO : null);
            }
        }
        levels.forEach(this::set);
        applied = levels;
    }

    private void set(String logger, LogLevel level) {
        system.setLogLevel(logger.equals(LoggingSystem.ROOT_LOGGER_NAME) ? null : logger, level);
    }

    /** Returns logging.level. For a misspelled level it throws BindException, as a start would. */
    static Map<String, LogLevel> bind(Environment environment) {
        return Binder.get(environment).bind("logging.level", LEVELS).orElse(Map.of());
    }

    /** Returns the level of each logger, with the groups replaced by their members. */
    private Map<String, LogLevel> read() {
        Map<String, LogLevel> levels = new LinkedHashMap<>();
        bind(environment).forEach((name, level) -> {
            LoggerGroup group = groups.get(name);
            if (group != null && group.hasMembers()) {
                group.getMembers().forEach(member -> levels.put(member, level));
            } else if (name.equalsIgnoreCase(LoggingSystem.ROOT_LOGGER_NAME)) {
                levels.put(LoggingSystem.ROOT_LOGGER_NAME, level);
            } else {
                levels.put(name, level);
            }
        });
        return levels;
    }
}
