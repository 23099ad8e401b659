package io.github.witan_kv.witan.spring;

import org.springframework.boot.context.config.ConfigDataResource;

/** One witan: location of spring.config.import. Two are equal if they are written alike. */
final class ImportResource extends ConfigDataResource {
    static final String PREFIX = "witan:";

    final String key;
    final boolean mayBeMissing;

    /** Whether it is named in another import from witan, from which a change can remove it. */
    final boolean isNested;

    /** The properties as far as Spring had read them when it reached the location. */
    final WitanProperties properties;

    ImportResource(String key, boolean mayBeMissing, boolean isNested, WitanProperties properties) {
        this.key = key;
        this.mayBeMissing = mayBeMissing;
        this.isNested = isNested;
        this.properties = properties;
    }

    boolean isDirectory() {
        return key.endsWith("/");
    }

    /** The names of the cache files are derived from this text, so it must not change. */
    String location() {
        return (mayBeMissing ? "optional:" : "") + PREFIX + key;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ImportResource resource && location().equals(resource.location());
    }

    @Override
    public int hashCode() {
        return location().hashCode();
    }

    @Override
    public String toString() {
        return location();
    }
}
