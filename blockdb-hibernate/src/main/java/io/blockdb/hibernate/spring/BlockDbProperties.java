package io.blockdb.hibernate.spring;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The Spring Boot configuration properties with the prefix {@code blockdb}. They are documented in
 * docs/develop/spring.md.
 */
@ConfigurationProperties("blockdb")
record BlockDbProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String directory,
        @DefaultValue List<String> url,
        @Nullable String token,
        @DefaultValue List<String> entities,
        @DefaultValue List<String> exclude,
        @DefaultValue List<String> include,
        @DefaultValue Map<String, String> tables,
        @Nullable Duration reconcileEvery) {

    /** Returns a description that lists only the entities, so that the token cannot leak into logs. */
    @Override
    public String toString() {
        return "BlockDbProperties" + entities;
    }
}
