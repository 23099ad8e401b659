package io.github.witan_kv.witan.spring;

import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration.RefreshProperties;
import org.springframework.cloud.bootstrap.BootstrapApplicationListener;
import org.springframework.cloud.context.config.ContextRefreshedWithApplicationEvent;
import org.springframework.cloud.context.refresh.ConfigDataContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Reads the imports again in an application with spring-cloud-starter-bootstrap, whose own refresher
 * skips them. It is no bean, because Nacos, Consul and Actuator still need that one.
 */
final class BootstrapRefresher extends ConfigDataContextRefresher {
    private static final String BOOTSTRAP_FILES = "witanBootstrapFiles";

    private BootstrapRefresher(ConfigurableApplicationContext context) {
        super(context, context.getBean(RefreshScope.class), context.getBean(RefreshProperties.class));
        standardSources.add(BOOTSTRAP_FILES); // so that it is not copied to the application's environment
    }

    static BootstrapRefresher of(ApplicationStartedEvent started) {
        ConfigurableApplicationContext context = started.getApplicationContext();
        BootstrapRefresher refresher = new BootstrapRefresher(context);
        refresher.onApplicationEvent(
                new ContextRefreshedWithApplicationEvent(started.getSpringApplication(), started.getArgs(), context));
        return refresher;
    }

    /** Returns Spring Cloud's bootstrap context, or null if the application has none. */
    static ApplicationContext bootstrapContext(ApplicationContext context) {
        for (ApplicationContext parent = context.getParent(); parent != null; parent = parent.getParent()) {
            if (BootstrapApplicationListener.BOOTSTRAP_PROPERTY_SOURCE_NAME.equals(parent.getId())) {
                return parent;
            }
        }
        return null;
    }

    /** As at the start, bootstrap.yaml can name an import, its placeholders and the witan.* properties. */
    @Override
    protected StandardEnvironment copyEnvironment(ConfigurableEnvironment live) {
        StandardEnvironment copy = super.copyEnvironment(live);
        ApplicationContext bootstrap = bootstrapContext(getContext());
        if (bootstrap == null) {
            return copy;
        }
        ConfigurableEnvironment environment = (ConfigurableEnvironment) bootstrap.getEnvironment();
        PropertySource<?> files = environment.getPropertySources().get(BootstrapApplicationListener.DEFAULT_PROPERTIES);
        if (files != null) {
            CompositePropertySource renamed = new CompositePropertySource(BOOTSTRAP_FILES);
            renamed.addPropertySource(files);
            copy.getPropertySources().addLast(renamed);
        }
        return copy;
    }
}
