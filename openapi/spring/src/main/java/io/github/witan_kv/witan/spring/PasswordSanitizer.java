package io.github.witan_kv.witan.spring;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.util.StringUtils;

/**
 * Hides the password in Actuator's env and configprops. Its name is not enough to find it, because
 * it is also in the variable that a placeholder names, and in the JVM's command line.
 */
final class PasswordSanitizer implements SanitizingFunction {
    /** A password that another source overrides has an unknown value, and may still be valid. */
    private static final Pattern PROPERTY = Pattern.compile("(?i)witan(ctl)?[._]password");

    /** The same in a command line, or in SPRING_APPLICATION_JSON, which may also escape it. */
    private static final Pattern MENTION = Pattern.compile("(?i)witan[._]password|\"password\"");

    private final List<String> passwords;

    PasswordSanitizer(WitanProperties properties) {
        // Without witan.endpoints, the library reads witanctl's variables. The user may be NAME:PASSWORD.
        String user = System.getenv().getOrDefault("WITANCTL_USERNAME", "");
        String inUser = user.contains(":") ? user.substring(user.indexOf(':') + 1) : null;
        passwords = Stream.of(properties.password(), System.getenv("WITANCTL_PASSWORD"), inUser)
                .filter(StringUtils::hasLength)
                .toList();
    }

    @Override
    public SanitizableData apply(SanitizableData data) {
        String value = String.valueOf(data.getValue());
        boolean isNamed = PROPERTY.matcher(data.getKey()).matches() || MENTION.matcher(value).find();
        boolean hasPassword = passwords.stream().anyMatch(value::contains);
        return isNamed || hasPassword ? data.withSanitizedValue() : data;
    }
}
