package io.blockdb.bucket;

import io.blockdb.bucket.S3HttpClient.Response;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A prefix of an S3 bucket. */
final class S3Bucket implements Bucket {
    private static final int PAGE = 1000;
    private static final int PAGE_BYTES_MAX = 8 << 20;
    private static final int PAGES_MAX = 100_000;
    private static final int SHORT_ANSWER = 64 * 1024;
    private static final byte[] NO_BODY = {};

    private final S3Url url;
    private final S3HttpClient calls;

    S3Bucket(S3Url url, Map<String, String> variables) {
        this.url = url;
        this.calls = new S3HttpClient(url, variables);
    }

    @Override
    public String url() {
        return url.toString();
    }

    @Override
    public boolean put(String name, byte[] content, @Nullable Instant lockedUntil) throws IOException {
        Map<String, String> headers = new HashMap<>();
        headers.put("if-none-match", "*");
        headers.put("content-type", "application/octet-stream");
        // A bucket with Object Lock refuses a write without it.
        headers.put("content-md5", Base64.getEncoder().encodeToString(RequestSignature.digest("MD5", content)));
        if (lockedUntil != null) {
            headers.put("x-amz-object-lock-mode", "COMPLIANCE");
            headers.put(
                    "x-amz-object-lock-retain-until-date",
                    lockedUntil.truncatedTo(ChronoUnit.SECONDS).toString());
        }
        Response response = calls.send("PUT", Buckets.checkName(name), Map.of(), headers, content, SHORT_ANSWER);
        if (response.status() != 412) {
            response.require();
            return true;
        }
        // An earlier attempt may have stored it, and lost the answer.
        Response there = calls.send("GET", name, Map.of(), Map.of(), NO_BODY, content.length);
        boolean longer = there.status() == 200 && there.body() == null;
        return !longer && Arrays.equals(there.require(), content);
    }

    @Override
    public @Nullable Content read(String name, @Nullable String version, int limit) throws IOException {
        Map<String, String> query = version == null ? Map.of() : Map.of("versionId", version);
        Response response = calls.send("GET", Buckets.checkName(name), query, Map.of(), NO_BODY, limit);
        if (isAbsent(response)) {
            return null;
        }
        return new Content(response.status() == 200 ? response.body() : response.require(), lockedUntil(response));
    }

    /** Whoever has the right can lift a lock in governance mode, or a legal hold. */
    private static @Nullable Instant lockedUntil(Response response) throws IOException {
        Optional<String> until = response.headers().firstValue("x-amz-object-lock-retain-until-date");
        if (until.isEmpty()
                || !response.headers().allValues("x-amz-object-lock-mode").equals(List.of("COMPLIANCE"))) {
            return null;
        }
        try {
            return Instant.parse(until.get());
        } catch (DateTimeParseException malformed) {
            throw new IOException(response.what() + " failed: the end of its lock is not a time", malformed);
        }
    }

    /** Any other 404 is about the bucket, or comes from a server that is not S3. */
    private static boolean isAbsent(Response response) {
        return response.is("NoSuchKey") || response.is("NoSuchVersion");
    }

    @Override
    public List<String> list(String prefix, String after, int limit) throws IOException {
        Map<String, String> query = new HashMap<>(Map.of("list-type", "2", "prefix", url.prefix() + prefix));
        if (!after.isEmpty()) {
            query.put("start-after", url.prefix() + after);
        }
        List<String> names = new ArrayList<>();
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            // In a bucket with versions, SeaweedFS repeats the name after which it should begin.
            query.put("max-keys", Integer.toString(Math.min(PAGE - 1, limit - names.size()) + 1));
            XmlElement page = page(query, "ListBucketResult");
            for (XmlElement object : page.all("Contents")) {
                String name = name(object, prefix);
                String before = names.isEmpty() ? after : names.get(names.size() - 1);
                if (name == null || name.equals(before)) {
                    continue;
                }
                if (Buckets.ORDER.compare(name, before) < 0) {
                    throw new IOException("the listing of " + url + " is not sorted at " + name);
                }
                names.add(name);
                if (names.size() == limit) {
                    return names;
                }
            }
            if (!page.text("IsTruncated").equals("true")) {
                return names;
            }
            String token = page.text("NextContinuationToken");
            if (token.isEmpty() || token.equals(query.put("continuation-token", token))) {
                break;
            }
        }
        throw endless();
    }

    @Override
    public void versions(String prefix, String after, Visitor visitor) throws IOException {
        Map<String, String> query = new HashMap<>(Map.of("versions", "", "prefix", url.prefix() + prefix));
        if (!after.isEmpty()) {
            query.put("key-marker", url.prefix() + after);
        }
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            XmlElement page = page(query, "ListVersionsResult");
            for (XmlElement element : page.children()) {
                boolean marker = element.name().equals("DeleteMarker");
                String name = marker || element.name().equals("Version") ? name(element, prefix) : null;
                if (name != null && Buckets.ORDER.compare(name, after) > 0) {
                    String id = element.text("VersionId");
                    visitor.visit(new Version(name, id.isEmpty() ? "null" : id, marker, time(element)));
                }
            }
            if (!page.text("IsTruncated").equals("true")) {
                return;
            }
            Map<String, String> before = Map.copyOf(query);
            query.put("key-marker", page.text("NextKeyMarker"));
            query.put("version-id-marker", page.text("NextVersionIdMarker"));
            query.remove("version-id-marker", "");
            if (query.equals(before)) {
                break;
            }
        }
        throw endless();
    }

    private IOException endless() {
        return new IOException("the listing of " + url + " does not end");
    }

    /** A name can have characters that XML cannot. Servers differ in how they escape names, so that is asked for last. */
    private XmlElement page(Map<String, String> query, String root) throws IOException {
        byte[] plain = listing(query);
        try {
            return XmlElement.parse(plain, root);
        } catch (IOException unreadable) {
            Map<String, String> escaping = new HashMap<>(query);
            escaping.put("encoding-type", "url");
            XmlElement page = XmlElement.parse(listing(escaping), root);
            if (page.text("EncodingType").equals("url")) {
                unescapeNames(page);
            }
            return page;
        }
    }

    private byte[] listing(Map<String, String> query) throws IOException {
        return calls.send("GET", "", query, Map.of(), NO_BODY, PAGE_BYTES_MAX).require();
    }

    private void unescapeNames(XmlElement element) throws IOException {
        if (element.name().equals("Key") || element.name().equals("NextKeyMarker")) {
            StringBuilder name = element.content();
            try {
                name.replace(0, name.length(), URLDecoder.decode(name.toString(), StandardCharsets.UTF_8));
            } catch (IllegalArgumentException e) {
                throw new IOException("the listing of " + url + " has a name that is escaped wrongly", e);
            }
        }
        for (XmlElement child : element.children()) {
            unescapeNames(child);
        }
    }

    /** Returns null for what {@link #put} cannot have written, such as the folder that a console has made. */
    private @Nullable String name(XmlElement object, String prefix) {
        String key = object.text("Key");
        String name = key.startsWith(url.prefix() + prefix)
                ? key.substring(url.prefix().length())
                : "";
        return Buckets.isName(name) ? name : null;
    }

    private Instant time(XmlElement version) throws IOException {
        try {
            return Instant.parse(version.text("LastModified"));
        } catch (DateTimeParseException malformed) {
            throw new IOException("the listing of " + url + " has a version without a time", malformed);
        }
    }

    @Override
    public void delete(String name) throws IOException {
        for (String id : ids(Buckets.checkName(name))) {
            Response response = calls.send("DELETE", name, Map.of("versionId", id), Map.of(), NO_BODY, SHORT_ANSWER);
            if (!isAbsent(response)) {
                response.require();
            }
        }
        if (!ids(name).isEmpty()) {
            throw new IOException(url + "/" + name + " still has a version after all its versions were deleted");
        }
    }

    /** Oldest first, so that an interrupted delete uncovers no older content. */
    private List<String> ids(String name) throws IOException {
        List<String> ids = new ArrayList<>();
        versions(name, version -> {
            if (version.name().equals(name)) {
                ids.add(0, version.id());
            }
        });
        return ids;
    }
}
