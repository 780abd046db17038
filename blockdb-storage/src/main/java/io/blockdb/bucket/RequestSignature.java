package io.blockdb.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** AWS Signature Version 4, for S3. */
final class RequestSignature {
    private static final String ALGORITHM = "AWS4-HMAC-SHA256";
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    private RequestSignature() {}

    /** Escapes everything but letters, digits and {@code -._~}. */
    static String escape(String text) {
        return URLEncoder.encode(text, UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    static String query(Map<String, String> parameters) {
        return new TreeMap<>(parameters)
                .entrySet().stream()
                        .map(parameter -> parameter.getKey() + "=" + escape(parameter.getValue()))
                        .collect(Collectors.joining("&"));
    }

    /**
     * Returns the headers to send, except {@code Host}.
     *
     * @param path escaped
     * @param query from {@link #query}
     * @param given headers with names in lower case
     */
    static Map<String, String> sign(
            AwsSettings settings,
            Instant now,
            String method,
            String path,
            String query,
            Map<String, String> given,
            byte[] body) {
        String time = TIME.format(now);
        String bodyHash = HexFormat.of().formatHex(digest("SHA-256", body));
        SortedMap<String, String> headers = new TreeMap<>(given);
        headers.put("host", settings.base().getRawAuthority());
        headers.put("x-amz-content-sha256", bodyHash);
        headers.put("x-amz-date", time);
        if (settings.token() != null) {
            headers.put("x-amz-security-token", settings.token());
        }
        StringBuilder lines = new StringBuilder();
        headers.forEach(
                (name, value) -> lines.append(name).append(':').append(value).append('\n'));
        String names = String.join(";", headers.keySet());
        String request = String.join("\n", method, path, query, lines, names, bodyHash);

        String scope = String.join("/", time.substring(0, 8), settings.region(), "s3", "aws4_request");
        byte[] key = ("AWS4" + settings.secret()).getBytes(UTF_8);
        for (String part : scope.split("/", -1)) {
            key = hmac(key, part);
        }
        String requestHash = HexFormat.of().formatHex(digest("SHA-256", request.getBytes(UTF_8)));
        String signature = HexFormat.of().formatHex(hmac(key, String.join("\n", ALGORITHM, time, scope, requestHash)));
        headers.remove("host");
        headers.put(
                "authorization",
                ALGORITHM + " Credential=" + settings.keyId() + "/" + scope + ", SignedHeaders=" + names
                        + ", Signature=" + signature);
        return headers;
    }

    static byte[] digest(String algorithm, byte[] bytes) {
        try {
            return MessageDigest.getInstance(algorithm).digest(bytes);
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("every JDK has " + algorithm, impossible);
        }
    }

    private static byte[] hmac(byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key, "HmacSHA256"));
            return mac.doFinal(text.getBytes(UTF_8));
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("every JDK has HmacSHA256", impossible);
        }
    }
}
