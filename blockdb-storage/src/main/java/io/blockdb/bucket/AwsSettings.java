package io.blockdb.bucket;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;

/**
 * Resolves the settings for the AWS SDK. The URL's options take precedence, then environment variables, then the AWS
 * profile files. Without other credentials, the SDK requests those of the machine's role.
 */
record AwsSettings(Map<String, String> options, Map<String, String> variables, ProfileFile files) {
    static AwsSettings read(Map<String, String> options, Map<String, String> variables) {
        ProfileFile.Aggregator files = ProfileFile.aggregator();
        file(variables, "AWS_SHARED_CREDENTIALS_FILE", "credentials", ProfileFile.Type.CREDENTIALS)
                .ifPresent(files::addFile);
        file(variables, "AWS_CONFIG_FILE", "config", ProfileFile.Type.CONFIGURATION)
                .ifPresent(files::addFile);
        return new AwsSettings(options, variables, files.build());
    }

    private static Optional<ProfileFile> file(
            Map<String, String> variables, String variable, String name, ProfileFile.Type type) {
        return first(variables.get(variable))
                .map(Path::of)
                .or(() -> first(variables.get("HOME"), variables.get("USERPROFILE"))
                        .map(home -> Path.of(home, ".aws", name)))
                .filter(Files::isRegularFile)
                .map(path -> ProfileFile.builder().type(type).content(path).build());
    }

    private static Optional<String> first(@Nullable String... values) {
        return Stream.of(values)
                .filter(value -> value != null && !value.isBlank())
                .map(String::strip)
                .findFirst();
    }

    String profile() {
        return first(options.get("profile"), variables.get("AWS_PROFILE")).orElse("default");
    }

    private @Nullable String property(String name) {
        return files.profile(profile()).flatMap(found -> found.property(name)).orElse(null);
    }

    /**
     * Returns the path of the PEM file with the trusted certificate authorities, or an empty string for the JDK's
     * default ones.
     */
    String authorities() {
        return first(variables.get("AWS_CA_BUNDLE"), property("ca_bundle")).orElse("");
    }

    Region region() {
        return Region.of(S3Url.region(first(
                        options.get("region"),
                        variables.get("AWS_REGION"),
                        variables.get("AWS_DEFAULT_REGION"),
                        property("region"))
                .orElse("us-east-1")));
    }

    /**
     * Returns the endpoint given by the URL or the environment, or empty to let the SDK choose. Throws if neither gives
     * one and the profile refers to a missing {@code services} section, because the SDK would ignore that mistake and
     * send the data to Amazon.
     */
    Optional<URI> endpoint() {
        Optional<String> given =
                first(options.get("endpoint"), variables.get("AWS_ENDPOINT_URL_S3"), variables.get("AWS_ENDPOINT_URL"));
        String services = property("services");
        if (given.isEmpty()
                && services != null
                && files.getSection("services", services).isEmpty()) {
            throw new IllegalArgumentException(
                    "the profile \"" + profile() + "\" names [services " + services + "], which does not exist");
        }
        return given.map(S3Url::endpoint);
    }

    /**
     * Returns the effective endpoint in a normalised form, for comparing bucket locations. All of Amazon's endpoints
     * reach the same buckets, and so have the same normalised form.
     */
    String storeEndpoint() {
        String ofServices = Optional.ofNullable(property("services"))
                .flatMap(name -> files.getSection("services", name))
                .flatMap(section -> section.property("s3.endpoint_url"))
                .orElse(null);
        return endpoint()
                .or(() -> first(ofServices, property("endpoint_url")).map(S3Url::endpoint))
                .map(uri -> uri.toString().toLowerCase(Locale.ROOT))
                .filter(uri -> !uri.endsWith(".amazonaws.com"))
                .orElse("https://s3.amazonaws.com");
    }

    /**
     * Returns the credentials provider: for the keys in the environment, the profile, or the SDK's default chain. It
     * never falls back on the machine's role if the chosen profile is missing, or its credentials fail.
     */
    AwsCredentialsProvider credentials() {
        Optional<String> id = first(variables.get("AWS_ACCESS_KEY_ID"));
        Optional<String> secret = first(variables.get("AWS_SECRET_ACCESS_KEY"));
        if (id.isPresent() && secret.isPresent() && !options.containsKey("profile")) {
            return StaticCredentialsProvider.create(first(variables.get("AWS_SESSION_TOKEN"))
                    .<AwsCredentials>map(token -> AwsSessionCredentials.create(id.get(), secret.get(), token))
                    .orElse(AwsBasicCredentials.create(id.get(), secret.get())));
        }
        boolean onlyProfile = options.containsKey("profile")
                || first(property("aws_access_key_id"), property("role_arn"), property("credential_process"))
                        .isPresent()
                || (!profile().equals("default") && files.profile(profile()).isEmpty());
        return onlyProfile
                ? ProfileCredentialsProvider.builder()
                        .profileFile(files)
                        .profileName(profile())
                        .build()
                : DefaultCredentialsProvider.builder()
                        .profileFile(files)
                        .profileName(profile())
                        .build();
    }

    /** Returns only the profile name, because the other components contain secrets. */
    @Override
    public String toString() {
        return profile();
    }
}
