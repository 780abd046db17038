package io.blockdb.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.ObjectLockMode;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Error;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.utils.Md5Utils;
import software.amazon.awssdk.utils.StringUtils;

/** A {@link Bucket} that consists of the objects below one prefix of an S3 bucket. */
final class S3Bucket implements Bucket {
    private static final int PAGE = 1000;
    private static final int PAGES_MAX = 100_000;

    /** The name prefix of the self-test's objects. No valid object name starts with a dot, so listings omit them. */
    private static final String SELF_TEST = ".self-test-";

    /**
     * The S3 error codes that mean that an object does not exist. Any other 404 concerns the bucket, or comes from a
     * server that is not S3.
     */
    private static final Set<String> ABSENT = Set.of("NoSuchKey", "NoSuchVersion");

    /**
     * The IAM actions needed to delete. Every delete specifies a version, and Amazon's API reference then requires both
     * actions.
     */
    private static final String DELETE_PERMISSIONS = "s3:DeleteObject and s3:DeleteObjectVersion";

    private final S3Url url;
    private final @Nullable String kmsKey;
    private final S3Connection connection;

    S3Bucket(S3Url url, Map<String, String> variables) {
        this.url = url;
        this.kmsKey = url.options().get("kms_key");
        this.connection = new S3Connection(url, variables);
    }

    @Override
    public String url() {
        return url.toString();
    }

    @Override
    public String location() {
        String endpoint = connection.storeEndpoint();
        return endpoint == null ? url() : url() + BucketLocations.ENDPOINT + endpoint;
    }

    private String key(String name) {
        return url.prefix() + name;
    }

    @Override
    public boolean put(String name, byte[] content, @Nullable Instant lockedUntil) throws IOException {
        PutObjectRequest.Builder request = PutObjectRequest.builder().ifNoneMatch("*");
        if (lockedUntil != null) {
            request.objectLockMode(ObjectLockMode.COMPLIANCE)
                    .objectLockRetainUntilDate(lockedUntil.truncatedTo(ChronoUnit.SECONDS));
        }
        try {
            upload(Buckets.checkName(name), content, request);
            return true;
        } catch (RefusedException e) {
            if (S3Connection.status(e) != 412) {
                throw e;
            }
            // The name exists, but an earlier attempt whose response was lost may have stored this very content.
            return Arrays.equals(download(name, null, content.length).bytes(), content);
        }
    }

    private PutObjectResponse upload(String name, byte[] content, PutObjectRequest.Builder request) throws IOException {
        // A bucket with Object Lock rejects a write without a checksum.
        request.bucket(url.bucket()).key(key(name)).contentMD5(Md5Utils.md5AsBase64(content));
        if (kmsKey != null) {
            request.serverSideEncryption(ServerSideEncryption.AWS_KMS).ssekmsKeyId(kmsKey);
        }
        RequestBody body = RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(content), content.length, "application/octet-stream");
        PutObjectRequest put = request.build();
        // Always mention KMS, because the bucket's default encryption can use it too.
        String permissions = "s3:PutObject" + (put.objectLockMode() == null ? "" : " and s3:PutObjectRetention")
                + ", and with KMS encryption kms:GenerateDataKey";
        return connection.call("PUT " + url + "/" + name, permissions, s3 -> s3.putObject(put, body));
    }

    @Override
    public @Nullable Content read(String name, @Nullable String version, int limit) throws IOException {
        try {
            return download(Buckets.checkName(name), version, limit);
        } catch (RefusedException e) {
            requireAbsent(e);
            return null;
        }
    }

    @Override
    public byte @Nullable [] readRange(String name, @Nullable String version, long offset, int length)
            throws IOException {
        String key = key(Buckets.checkName(name));
        String range = "bytes=" + offset + "-" + (offset + length - 1);
        try {
            return connection.call(
                    "GET " + url + "/" + name,
                    readPermissions(version),
                    s3 -> s3.getObject(
                            request -> request.bucket(url.bucket())
                                    .key(key)
                                    .versionId(version)
                                    .range(range),
                            (head, body) -> range(body, head.contentRange() == null ? offset : 0, length)));
        } catch (RefusedException e) {
            if (S3Connection.status(e) == 416) {
                return new byte[0];
            }
            requireAbsent(e);
            return null;
        }
    }

    /**
     * Returns the IAM actions that a read needs, for an error message.
     *
     * @param version the version id, or null for the current version
     */
    private static String readPermissions(@Nullable String version) {
        return (version == null ? "s3:GetObject" : "s3:GetObjectVersion")
                + ", with KMS encryption kms:Decrypt, and for a missing object s3:ListBucket";
    }

    /**
     * Reads the requested range from a response body.
     *
     * @param skipped the number of bytes to skip first, which is not 0 if the server has ignored the range and sends
     *     the whole object
     */
    private static byte[] range(InputStream body, long skipped, int length) {
        try (body) {
            byte[] bytes = body.skip(skipped) < skipped ? new byte[0] : body.readNBytes(length);
            body.read(); // The connection is reused only if the response is read to its end.
            return bytes;
        } catch (IOException e) {
            throw RetryableException.create("the answer broke off", e);
        }
    }

    private static void requireAbsent(RefusedException e) throws RefusedException {
        if (!ABSENT.contains(S3Connection.code(e))) {
            throw e;
        }
    }

    private Content download(String name, @Nullable String version, int limit) throws IOException {
        return connection.call(
                "GET " + url + "/" + name,
                readPermissions(version),
                s3 -> s3.getObject(
                        request -> request.bucket(url.bucket()).key(key(name)).versionId(version),
                        (head, body) -> new Content(bytes(body, head.contentLength(), limit), lockedUntil(head))));
    }

    /**
     * Reads a response body, or returns null if it has more than {@code limit} bytes. A known {@code length} avoids a
     * second copy in the heap.
     */
    private static byte @Nullable [] bytes(InputStream body, @Nullable Long length, int limit) {
        try (body) {
            if (length != null && length > limit) {
                return null;
            }
            byte[] bytes = length == null ? body.readNBytes(limit) : new byte[length.intValue()];
            if (length != null) {
                new DataInputStream(body).readFully(bytes);
            }
            return body.read() < 0 ? bytes : null;
        } catch (IOException e) {
            throw RetryableException.create("the answer broke off", e);
        }
    }

    /**
     * Returns the expiry of an object lock in compliance mode, or null. A lock in governance mode or an S3 legal hold
     * does not count, because a privileged user can lift it.
     */
    private static @Nullable Instant lockedUntil(GetObjectResponse head) {
        return head.objectLockMode() == ObjectLockMode.COMPLIANCE ? head.objectLockRetainUntilDate() : null;
    }

    @Override
    public void renewLock(String name, @Nullable String version, Instant until) throws IOException {
        String key = key(Buckets.checkName(name));
        Instant end = until.truncatedTo(ChronoUnit.SECONDS);
        try {
            connection.call(
                    "locking " + url + "/" + name,
                    "s3:PutObjectRetention",
                    s3 -> s3.putObjectRetention(request -> request.bucket(url.bucket())
                            .key(key)
                            .versionId(version)
                            .retention(lock -> lock.mode(ObjectLockRetentionMode.COMPLIANCE)
                                    .retainUntilDate(end))));
        } catch (RefusedException e) {
            // S3 also rejects shortening a lock, so check whether the existing one lasts long enough.
            Instant locked = download(name, version, 0).lockedUntil();
            if (locked == null || locked.isBefore(end)) {
                throw e;
            }
        }
    }

    @Override
    public List<String> list(String prefix, String after, int limit) throws IOException {
        ListObjectsV2Request.Builder request = ListObjectsV2Request.builder()
                .bucket(url.bucket())
                .prefix(key(prefix))
                .startAfter(after.isEmpty() ? null : key(after));
        List<String> names = new ArrayList<>();
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            // Request one extra name, because in a versioned bucket, SeaweedFS wrongly includes the start-after name in
            // the listing.
            request.maxKeys(Math.min(PAGE - 1, limit - names.size()) + 1);
            ListObjectsV2Response page = page(
                    "s3:ListBucket",
                    (s3, encoding) ->
                            s3.listObjectsV2(request.encodingType(encoding).build()));
            for (S3Object object : page.contents()) {
                String name = name(object.key(), prefix);
                String before = names.isEmpty() ? after : names.get(names.size() - 1);
                if (!Buckets.isName(name) || name.equals(before)) {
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
            if (!Boolean.TRUE.equals(page.isTruncated())) {
                return names;
            }
            String token = page.nextContinuationToken();
            if (StringUtils.isEmpty(token) || token.equals(request.build().continuationToken())) {
                break;
            }
            request.continuationToken(token);
        }
        throw endless();
    }

    /**
     * Visits the object versions after a name. Omits names that {@link #put} cannot have written, such as a folder
     * created in a web console.
     */
    @Override
    public void versions(String prefix, String after, Visitor visitor) throws IOException {
        versions(prefix, after, PAGE, visitor);
    }

    @Override
    public void versions(String prefix, String after, int expected, Visitor visitor) throws IOException {
        allVersions(prefix, after, expected, version -> {
            if (Buckets.isName(version.name())) {
                visitor.visit(version);
            }
        });
    }

    /**
     * Visits the object versions after a name, including those with invalid names.
     *
     * @param firstPage how many versions to request in the first page
     */
    private void allVersions(String prefix, String after, int firstPage, Visitor visitor) throws IOException {
        ListObjectVersionsRequest.Builder request = ListObjectVersionsRequest.builder()
                .bucket(url.bucket())
                .prefix(key(prefix))
                .keyMarker(after.isEmpty() ? null : key(after));
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            request.maxKeys(pages == 0 && firstPage < PAGE ? firstPage : null);
            ListObjectVersionsResponse page = page(
                    "s3:ListBucketVersions",
                    (s3, encoding) ->
                            s3.listObjectVersions(request.encodingType(encoding).build()));
            for (Version version : versionsIn(page, prefix)) {
                if (version.time() == null) {
                    throw new IOException("the listing of " + url + " has a version without a time");
                } else if (Buckets.ORDER.compare(version.name(), after) > 0) {
                    visitor.visit(version);
                }
            }
            if (!Boolean.TRUE.equals(page.isTruncated())) {
                return;
            }
            ListObjectVersionsRequest before = request.build();
            request.keyMarker(page.nextKeyMarker()).versionIdMarker(StringUtils.trimToNull(page.nextVersionIdMarker()));
            if (request.build().equals(before)) {
                break;
            }
        }
        throw endless();
    }

    private List<Version> versionsIn(ListObjectVersionsResponse page, String prefix) {
        List<Version> found = new ArrayList<>();
        for (DeleteMarkerEntry each : page.deleteMarkers()) {
            boolean latest = Boolean.TRUE.equals(each.isLatest());
            found.add(
                    new Version(name(each.key(), prefix), id(each.versionId()), true, each.lastModified(), 0, latest));
        }
        for (ObjectVersion each : page.versions()) {
            boolean latest = Boolean.TRUE.equals(each.isLatest());
            long size = Objects.requireNonNullElse(each.size(), 0L);
            found.add(new Version(
                    name(each.key(), prefix), id(each.versionId()), false, each.lastModified(), size, latest));
        }
        found.sort(Comparator.comparing(Version::name, Buckets.ORDER));
        return found;
    }

    private static String id(@Nullable String given) {
        return given == null || given.isEmpty() ? "null" : given;
    }

    /** Converts an S3 key to an object name. Returns an empty string if the key lacks the requested prefix. */
    private String name(@Nullable String key, String prefix) {
        return key != null && key.startsWith(key(prefix))
                ? key.substring(url.prefix().length())
                : "";
    }

    private IOException endless() {
        return new IOException("the listing of " + url + " does not end");
    }

    /**
     * Requests one page of a listing, and repeats the request with URL-encoded names if the response is invalid XML.
     * Names can contain characters that XML forbids. URL encoding is only the fallback, because servers implement it
     * differently.
     */
    private <T> T page(String permission, BiFunction<S3Client, @Nullable EncodingType, T> request) throws IOException {
        try {
            return connection.call("listing " + url, permission, s3 -> request.apply(s3, null));
        } catch (IOException e) {
            if (!S3Connection.hasCause(e, XMLStreamException.class)) {
                throw e;
            }
            return connection.call("listing " + url, permission, s3 -> request.apply(s3, EncodingType.URL));
        }
    }

    @Override
    public void delete(String name) throws IOException {
        List<Version> versions = versionsOf(Buckets.checkName(name));
        // Delete the oldest version first, so that an interrupted delete exposes no older content.
        for (int i = versions.size() - 1; i >= 0; i--) {
            deleteVersion(versions.get(i));
        }
        if (!versionsOf(name).isEmpty()) {
            throw new IOException(url + "/" + name + " still has a version after all its versions were deleted");
        }
    }

    private void deleteVersion(Version version) throws IOException {
        try {
            connection.call(
                    "DELETE " + url + "/" + version.name(),
                    DELETE_PERMISSIONS + ", and a version without a lock",
                    s3 -> s3.deleteObject(request -> request.bucket(url.bucket())
                            .key(key(version.name()))
                            .versionId(version.id())));
        } catch (RefusedException e) {
            requireAbsent(e);
        }
    }

    @Override
    public List<Version> deleteVersions(List<Version> versions) throws IOException {
        List<Version> rejected = new ArrayList<>();
        for (int from = 0; from < versions.size(); from += PAGE) {
            List<Version> batch = versions.subList(from, Math.min(versions.size(), from + PAGE));
            try {
                rejected.addAll(deleteBatch(batch));
            } catch (RefusedException e) {
                rejected.addAll(deleteEach(batch));
            }
        }
        return rejected;
    }

    private List<Version> deleteBatch(List<Version> batch) throws IOException {
        List<ObjectIdentifier> objects = batch.stream()
                .map(each -> ObjectIdentifier.builder()
                        .key(key(each.name()))
                        .versionId(each.id())
                        .build())
                .toList();
        List<S3Error> errors = connection
                .call(
                        "deleting in " + url,
                        DELETE_PERMISSIONS,
                        s3 -> s3.deleteObjects(request -> request.bucket(url.bucket())
                                .delete(all -> all.objects(objects).quiet(true))))
                .errors();
        List<Version> rejected = new ArrayList<>();
        for (S3Error error : errors) {
            List<Version> matching = batch.stream()
                    .filter(each -> key(each.name()).equals(error.key()))
                    .filter(each ->
                            StringUtils.isEmpty(error.versionId()) || each.id().equals(error.versionId()))
                    .toList();
            rejected.addAll(
                    "AccessDenied".equals(error.code()) && matching.size() == 1 ? matching : deleteEach(matching));
        }
        return rejected.stream().distinct().toList();
    }

    private List<Version> deleteEach(List<Version> versions) throws IOException {
        List<Version> rejected = new ArrayList<>();
        for (Version version : versions) {
            try {
                deleteVersion(version);
            } catch (RefusedException e) {
                // Some stores report the delete of a locked version as InvalidRequest.
                if (!e.isDenied() && !S3Connection.code(e).equals("InvalidRequest")) {
                    throw e;
                }
                rejected.add(version);
            }
        }
        return rejected;
    }

    /**
     * Writes, lists and deletes a test object. Each test uses a new name, because an earlier test's object may be
     * locked for years.
     */
    @Override
    public @Nullable String selfTest(String prefix) throws IOException {
        String name = prefix + SELF_TEST + UUID.randomUUID();
        byte[] content = "BlockDB has tested whether this object can be deleted.\n".getBytes(UTF_8);
        ServerSideEncryption encryption =
                upload(name, content, PutObjectRequest.builder()).serverSideEncryption();
        String unlisted = url + " does not list the versions of objects, so erased values would stay in it. Use a store"
                + " that does, and allow s3:ListBucketVersions";
        List<Version> versions = new ArrayList<>();
        try {
            allVersions(name, "", PAGE, versions::add);
        } catch (RefusedException e) {
            return unlisted + ": " + e.getMessage();
        }
        if (versions.isEmpty()) {
            return unlisted;
        }
        List<Version> remaining = deleteEach(versions);
        allVersions(name, "", PAGE, remaining::add);
        if (!remaining.isEmpty()) {
            return url + " does not delete a new object below " + prefix + ", so erased values would stay in it. Remove"
                    + " the default retention of the bucket, and allow " + DELETE_PERMISSIONS;
        }
        return kmsKey == null || encryption == ServerSideEncryption.AWS_KMS
                ? null
                : url
                        + " does not confirm that it encrypts with the kms_key. Use a store with KMS, or remove the option";
    }
}
