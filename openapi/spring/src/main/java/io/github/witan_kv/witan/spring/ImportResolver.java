package io.github.witan_kv.witan.spring;

import java.util.List;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;

/** Recognises the witan: locations of spring.config.import. */
final class ImportResolver implements ConfigDataLocationResolver<ImportResource> {
    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return location.hasPrefix(ImportResource.PREFIX);
    }

    @Override
    public List<ImportResource> resolve(
            ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        String key = location.getNonPrefixedValue(ImportResource.PREFIX);
        boolean isPath = key.startsWith("/") && !key.startsWith("//") && !key.contains(";");
        boolean hasFormat = key.endsWith("/") || Documents.isYaml(key) || Documents.isProperties(key);
        if (!isPath || !hasFormat) {
            throw new IllegalArgumentException("Cannot import " + location + ": write one key that ends"
                    + " in .yaml, .yml or .properties, as in witan:/shop/application.yaml, or one"
                    + " directory that ends in /, as in witan:/shop/. Separate locations with commas");
        }
        boolean isNested = context.getParent() instanceof ImportResource;
        WitanProperties properties = WitanProperties.bind(context.getBinder());
        return List.of(new ImportResource(key, location.isOptional(), isNested, properties));
    }
}
