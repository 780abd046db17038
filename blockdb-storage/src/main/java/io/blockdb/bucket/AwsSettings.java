package io.blockdb.bucket;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where a request goes and who signs it. The URL counts first, then the variables, then the files of the AWS tools.
 * Nothing is asked over the network.
 *
 * @param base scheme, host and port
 * @param bucketPath what stands before an object's name in the path
 */
record AwsSettings(
        URI base,
        String bucketPath,
        String region,
        String keyId,
        String secret,
        @Nullable String token) {

    /** Reads the files each time, so that credentials can be replaced while a server runs. */
    static AwsSettings read(S3Url url, Map<String, String> variables) throws IOException {
        String named = url.options().get("profile");
        String profile = Objects.requireNonNullElse(first(named, variables.get("AWS_PROFILE")), "default");
        Map<String, String> files = section(
                file(variables, "AWS_CONFIG_FILE", "config"),
                profile.equals("default") ? profile : "profile " + profile);
        files.putAll(section(file(variables, "AWS_SHARED_CREDENTIALS_FILE", "credentials"), profile));

        boolean fromVariables = named == null && first(variables.get("AWS_ACCESS_KEY_ID")) != null;
        String keyId = first(fromVariables ? variables.get("AWS_ACCESS_KEY_ID") : files.get("aws_access_key_id"));
        String secret =
                first(fromVariables ? variables.get("AWS_SECRET_ACCESS_KEY") : files.get("aws_secret_access_key"));
        String token = first(fromVariables ? variables.get("AWS_SESSION_TOKEN") : files.get("aws_session_token"));
        if (keyId == null || secret == null) {
            throw new IOException("there are no credentials for " + url + ". Set AWS_ACCESS_KEY_ID and"
                    + " AWS_SECRET_ACCESS_KEY, or give the profile \"" + profile + "\" keys in ~/.aws/credentials");
        }
        if (!(keyId + Objects.requireNonNullElse(token, "")).matches("[!-~]+")) {
            throw new IOException("the key id or session token for " + url + " has a character that is not allowed");
        }
        String region = first(
                url.options().get("region"),
                variables.get("AWS_REGION"),
                variables.get("AWS_DEFAULT_REGION"),
                files.get("region"));
        String endpoint = first(
                url.options().get("endpoint"),
                variables.get("AWS_ENDPOINT_URL_S3"),
                variables.get("AWS_ENDPOINT_URL"),
                files.get("endpoint_url"));
        try {
            region = S3Url.region(Objects.requireNonNullElse(region, "us-east-1"));
            // Amazon's certificate covers only one label before its own name.
            boolean inHost = endpoint == null && !url.bucket().contains(".");
            String amazon = "https://" + (inHost ? url.bucket() + "." : "") + "s3." + region + ".amazonaws.com";
            URI base = S3Url.endpoint(Objects.requireNonNullElse(endpoint, amazon));
            return new AwsSettings(base, inHost ? "" : "/" + url.bucket(), region, keyId, secret, token);
        } catch (IllegalArgumentException wrong) {
            throw new IOException("the AWS settings for " + url + " are wrong: " + wrong.getMessage(), wrong);
        }
    }

    private static @Nullable String first(@Nullable String... values) {
        return Stream.of(values)
                .filter(value -> value != null && !value.isBlank())
                .map(String::strip)
                .findFirst()
                .orElse(null);
    }

    private static @Nullable Path file(Map<String, String> variables, String variable, String name) {
        String given = first(variables.get(variable));
        String home = first(variables.get("HOME"), variables.get("USERPROFILE"));
        return given != null ? Path.of(given) : home != null ? Path.of(home, ".aws", name) : null;
    }

    private static Map<String, String> section(@Nullable Path file, String name) throws IOException {
        Map<String, String> values = new HashMap<>();
        if (file == null || !Files.isRegularFile(file)) {
            return values;
        }
        boolean inside = false;
        for (String line : Files.readAllLines(file)) {
            String text = line.strip();
            if (text.startsWith("[")) {
                inside = text.replaceAll("\\s+", " ").startsWith("[" + name + "]");
            } else if (inside && text.indexOf('=') > 0) {
                String[] pair = text.split("=", 2);
                values.put(pair[0].strip(), pair[1].strip());
            }
        }
        return values;
    }

    @Override
    public String toString() {
        return base + bucketPath;
    }
}
