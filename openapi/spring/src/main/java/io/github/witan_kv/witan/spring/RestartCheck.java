package io.github.witan_kv.witan.spring;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConstructorBound;
import org.springframework.boot.context.properties.bind.BindConstructorProvider;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.MethodParameter;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Tries the settings that a start reads and a refresh does not: constructor-bound properties, each
 * {@code @Value}, and the logging levels. Without it, a file could pass a refresh, replace the cache, and
 * then fail the next start. It changes no bean.
 */
final class RestartCheck {
    private record Check(String subject, Runnable attempt) {
        Optional<String> failure() {
            try {
                attempt.run();
                return Optional.empty();
            } catch (RuntimeException e) { // only its type, because the message may quote a password
                Throwable cause = NestedExceptionUtils.getMostSpecificCause(e);
                return Optional.of(subject + " fails with " + cause.getClass().getSimpleName());
            }
        }
    }

    private final ConfigurableListableBeanFactory beans;
    private final List<Check> checks = new ArrayList<>();

    /** The context must have started with its current settings. */
    RestartCheck(ConfigurableApplicationContext context) {
        beans = context.getBeanFactory();
        checks.add(new Check("logging.level", () -> LoggingLevels.bind(context.getEnvironment())));
        for (String name : beans.getBeanDefinitionNames()) {
            try {
                addBean(name);
            } catch (IllegalStateException | LinkageError e) {
                // The class of a bean that was never created can refer to a missing library.
            }
        }
        // What fails now has not hindered the start, such as the @Value of a lazy bean that nobody uses.
        checks.removeIf(check -> check.failure().isPresent());
    }

    /** Returns why a start with the current settings would fail, as far as that can be known. */
    Optional<String> failure() {
        return checks.stream().flatMap(check -> check.failure().stream()).findFirst();
    }

    private void addBean(String name) {
        BeanDefinition definition = beans.getMergedBeanDefinition(name);
        Class<?> beanType = beans.getType(name, false);
        if (definition.isAbstract() || beanType == null) {
            return;
        }
        Class<?> type = ClassUtils.getUserClass(beanType);
        Method factory = definition instanceof RootBeanDefinition root ? root.getResolvedFactoryMethod() : null;
        if (factory != null) {
            addParameters(name, factory);
        } else if (isConstructorBound(name, type)) {
            checks.add(new Check("binding " + type.getName(), () -> ConstructorBound.from(beans, name, type)));
        } else {
            for (Constructor<?> constructor : type.getDeclaredConstructors()) {
                addParameters(name, constructor);
            }
        }
        ReflectionUtils.doWithFields(
                type, field -> addValue(name, field.getAnnotation(Value.class), new DependencyDescriptor(field, true)));
        ReflectionUtils.doWithMethods(type, method -> addParameters(name, method), RestartCheck::isInjected);
    }

    private boolean isConstructorBound(String name, Class<?> type) {
        return beans.findAnnotationOnBean(name, ConfigurationProperties.class, false) != null
                && BindConstructorProvider.DEFAULT.getBindConstructor(type, false) != null;
    }

    private static boolean isInjected(Method method) {
        return method.isAnnotationPresent(Value.class) || method.isAnnotationPresent(Autowired.class);
    }

    private void addParameters(String bean, Executable executable) {
        for (int i = 0; i < executable.getParameterCount(); i++) {
            MethodParameter parameter = MethodParameter.forExecutable(executable, i);
            Value own = parameter.getParameterAnnotation(Value.class);
            Value value = own != null ? own : executable.getAnnotation(Value.class);
            addValue(bean, value, new DependencyDescriptor(parameter, true));
        }
    }

    private void addValue(String bean, Value value, DependencyDescriptor target) {
        if (value == null || value.value().contains("#{")) { // an expression can call any method
            return;
        }
        String property = value.value().replaceFirst(":.*", "}"); // the default may be a password
        checks.add(new Check(property + " in the bean " + bean, () -> beans.resolveDependency(target, bean)));
    }
}
