package io.github.witan_kv.witan.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration.RefreshProperties;
import org.springframework.cloud.context.properties.ConfigurationPropertiesBeans;
import org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Rebinds only the beans whose properties have changed. Spring's rebinder resets every bean to the
 * defaults of its class, so a bean loses the values that code has given it. A refresh that does not
 * come from witan, such as Actuator's, still rebinds all beans.
 */
final class SelectiveRebinder extends ConfigurationPropertiesRebinder {
    /** Gateway sets its predicates in code. Without them, every route matches every request. */
    private static final String DISCOVERY_LOCATOR = "discoveryLocatorProperties";

    private final ConfigurableApplicationContext context;
    private volatile Thread refreshing;

    // After the start, only the thread of Refresher uses these.
    private ResolvedProperties compared;
    private final Set<String> outdated = new TreeSet<>(); // a failed refresh leaves beans for the next

    SelectiveRebinder(
            ConfigurableApplicationContext context, ConfigurationPropertiesBeans beans, RefreshProperties properties) {
        super(beans, properties);
        this.context = context;
    }

    /** Notes the properties with which the beans have started. */
    void start() {
        compared = new ResolvedProperties(context.getEnvironment());
    }

    /** Runs a refresh in which only the outdated beans are rebound, and returns its result. */
    Set<String> refresh(ContextRefresher refresher) {
        refreshing = Thread.currentThread();
        try {
            return refresher.refresh();
        } finally {
            refreshing = null;
        }
    }

    @Override
    public void rebind() {
        if (Thread.currentThread() != refreshing) {
            super.rebind();
            return;
        }
        findOutdated();
        getErrors().clear();
        for (String name : List.copyOf(outdated)) {
            rebind(name);
            outdated.remove(name);
        }
    }

    @Override
    public Set<String> getNeverRefreshable() {
        Set<String> names = new HashSet<>(super.getNeverRefreshable());
        names.add(DISCOVERY_LOCATOR);
        return names;
    }

    private void findOutdated() {
        ResolvedProperties current = new ResolvedProperties(context.getEnvironment());
        Set<ConfigurationPropertyName> changes = current.changesSince(compared);
        for (String name : getBeanNames()) {
            // The beans of a parent context are bound to its environment, which this refresh leaves alone.
            if (context.containsLocalBean(name) && isAffected(name, changes)) {
                outdated.add(name);
            }
        }
        compared = current;
    }

    private boolean isAffected(String name, Set<ConfigurationPropertyName> changes) {
        ConfigurationPropertiesBean bean = ConfigurationPropertiesBean.get(context, context.getBean(name), name);
        if (bean == null) { // a wrapper hides its prefix
            return !changes.isEmpty();
        }
        ConfigurationPropertyName prefix = ConfigurationPropertyName.of(bean.getAnnotation().prefix());
        return changes.stream().anyMatch(change -> prefix.equals(change) || prefix.isAncestorOf(change));
    }
}
