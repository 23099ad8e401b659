package io.github.witan_kv.witan.spring;

import java.util.HashMap;
import java.util.Map;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Turns LoadBalancer's cache off, since it would keep an instance for 35 s after it has left, and
 * turns its weights on.
 *
 * <p>It registers no bean. It is a registrar because those run at the right moment: after Spring has
 * read the user's {@code @PropertySource} files, and before it evaluates LoadBalancer's conditions.
 */
final class LoadBalancerDefaults implements ImportBeanDefinitionRegistrar {
    private static final Map<String, Object> DEFAULTS = Map.of(
            "spring.cloud.loadbalancer.cache.enabled", "false",
            "spring.cloud.loadbalancer.configurations", "weighted");

    private final ConfigurableEnvironment environment;

    LoadBalancerDefaults(Environment environment) {
        this.environment = (ConfigurableEnvironment) environment;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
        // Being last is not enough, because Spring later moves the user's default properties behind it.
        Map<String, Object> unset = new HashMap<>(DEFAULTS);
        unset.keySet().removeIf(environment::containsProperty);
        if (!unset.isEmpty()) {
            environment.getPropertySources().addLast(new MapPropertySource("witanDefaults", unset));
        }
    }
}
