package io.blockdb.bucket;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A parsed {@code s3://BUCKET/PREFIX?OPTIONS}. As in the AWS tools, the prefix is used literally, without
 * percent-decoding.
 *
 * @param prefix empty, or ends with a slash
 */
record S3Url(String bucket, String prefix, Map<String, String> options) {
    private static final String SCHEME = "s3://";
    private static final List<String> OPTIONS = List.of("endpoint", "region", "profile", "timeout", "kms_key");

    /**
     * Parses and validates an S3 URL. No error message includes the URL, because a user may have put a secret into it.
     */
    static S3Url parse(String url) {
        if (!url.startsWith(SCHEME)) {
            throw new IllegalArgumentException("expected s3://BUCKET/PREFIX or the path of a directory, found a URL"
                    + " that starts with " + url.substring(0, url.indexOf("://") + 3));
        }
        String[] pathAndQuery = url.substring(SCHEME.length()).split("\\?", 2);
        String[] bucketAndPrefix = pathAndQuery[0].split("/", 2);
        if (!bucketAndPrefix[0].matches("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]")) {
            throw new IllegalArgumentException("the name of a bucket has 3 to 63 small letters, digits, dots and"
                    + " hyphens. Credentials belong into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }
        String prefix = bucketAndPrefix.length == 1 ? "" : bucketAndPrefix[1].replaceFirst("/$", "");
        Map<String, String> options = new HashMap<>();
        for (String option : pathAndQuery.length == 1 ? new String[0] : pathAndQuery[1].split("&", -1)) {
            String[] nameAndValue = option.split("=", 2);
            if (nameAndValue.length != 2
                    || !OPTIONS.contains(nameAndValue[0])
                    || options.put(nameAndValue[0], nameAndValue[1]) != null) {
                throw new IllegalArgumentException(
                        "after the ? of an S3 URL, expected NAME=VALUE at most once for each of " + OPTIONS);
            }
        }
        if (!options.getOrDefault("timeout", "1").matches("[1-9][0-9]{0,3}")) {
            throw new IllegalArgumentException("the timeout of an S3 URL is a number of seconds from 1 to 9999");
        }
        if (!options.getOrDefault("kms_key", "1").matches("[A-Za-z0-9:/_.-]{1,2048}")) {
            throw new IllegalArgumentException("the kms_key of an S3 URL is the id, the ARN or the alias of a key");
        }
        if (options.containsKey("endpoint")) {
            endpoint(options.get("endpoint"));
        }
        if (options.containsKey("region")) {
            region(options.get("region"));
        }
        return new S3Url(
                bucketAndPrefix[0], prefix.isEmpty() ? "" : Buckets.checkName(prefix) + "/", Map.copyOf(options));
    }

    /**
     * Parses an endpoint into scheme, host and port. A default port is removed, because the HTTP client omits it too.
     */
    static URI endpoint(String text) {
        String expected = "the endpoint of a bucket has the form https://HOST[:PORT] or http://HOST[:PORT]";
        try {
            URI uri = new URI(text);
            if (!text.matches("https?://[^/@?#]+/?") || uri.getHost() == null || uri.getPort() > 0xffff) {
                throw new IllegalArgumentException(expected);
            }
            int usual = uri.getScheme().equals("https") ? 443 : 80;
            int port = uri.getPort() == usual ? -1 : uri.getPort();
            return new URI(uri.getScheme(), null, uri.getHost(), port, null, null, null);
        } catch (URISyntaxException malformed) {
            throw new IllegalArgumentException(expected + ": " + malformed.getReason());
        }
    }

    static String region(String text) {
        if (!text.matches("[A-Za-z0-9-]{1,40}")) {
            throw new IllegalArgumentException("the region of a bucket is a name such as eu-central-1");
        }
        return text;
    }

    /** Returns the timeout of one request, including its whole response. */
    Duration timeout() {
        return Duration.ofSeconds(Long.parseLong(options.getOrDefault("timeout", "30")));
    }

    @Override
    public String toString() {
        return SCHEME + bucket + (prefix.isEmpty() ? "" : "/" + prefix.substring(0, prefix.length() - 1));
    }
}
