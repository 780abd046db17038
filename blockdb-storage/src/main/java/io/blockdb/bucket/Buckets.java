package io.blockdb.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.io.Environment;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Opens a {@link Bucket} by its URL: {@code s3://BUCKET/PREFIX}, or the path of a directory.
 *
 * <p>An S3 URL may end with {@code ?endpoint=URL&region=NAME&profile=NAME&timeout=SECONDS&kms_key=KEY}. Settings that
 * the URL omits come from the environment variables and profile files of the AWS tools. Only an S3 URL loads the AWS
 * SDK.
 */
public final class Buckets {
    /** The order of object names in listings: by their UTF-8 bytes, as in S3. */
    static final Comparator<String> ORDER = Comparator.comparing(name -> name.getBytes(UTF_8), Arrays::compareUnsigned);

    private static final Pattern SCHEME = Pattern.compile("(?s)[A-Za-z][A-Za-z0-9+.-]+://.*");
    private static final Pattern NOT_A_NAME = Pattern.compile("(^|/)([./]|\\z)|[\\p{Cntrl}\\\\]");

    private Buckets() {}

    /** Returns whether the string is a URL, rather than the path of a directory. */
    public static boolean isUrl(String text) {
        return SCHEME.matcher(text).matches();
    }

    /**
     * Checks the syntax of a bucket's URL or path. Reads no file and sends no request.
     *
     * @throws IllegalArgumentException if it is invalid, with a message for the user
     */
    public static void check(String url) {
        if (isUrl(url)) {
            S3Url.parse(url);
        } else if (url.isBlank() || url.indexOf('\0') >= 0) {
            throw new IllegalArgumentException("expected s3://BUCKET/PREFIX or the path of a directory");
        }
    }

    /**
     * Opens a bucket. Sends no request yet, so missing credentials only make the first call fail.
     *
     * @param variables the environment variables of the process
     * @throws IllegalArgumentException if the URL is malformed
     * @throws IllegalStateException if it is an S3 URL, and the AWS SDK is not on the class path
     */
    public static Bucket open(String url, Map<String, String> variables) {
        check(url);
        if (isUrl(url) && Buckets.class.getResource("/software/amazon/awssdk/services/s3/S3Client.class") == null) {
            throw new IllegalStateException(
                    "an S3 URL needs the AWS SDK. Add software.amazon.awssdk:s3 to the dependencies of this program");
        }
        return isUrl(url) ? new S3Bucket(S3Url.parse(url), variables) : directory(Environment.system(), Path.of(url));
    }

    /** Opens a directory as a bucket. The first {@code put} creates the directory if necessary. */
    public static Bucket directory(Environment environment, Path directory) {
        return new DirectoryBucket(environment, directory.toAbsolutePath());
    }

    /**
     * Returns whether a file name is that of a temporary file, which an interrupted write to a {@link #directory}
     * bucket leaves behind.
     */
    public static boolean isUnfinished(String fileName) {
        return fileName.startsWith(DirectoryBucket.UNFINISHED);
    }

    static boolean isName(String name) {
        return !NOT_A_NAME.matcher(name).find();
    }

    static String checkName(String name) {
        if (!isName(name)) {
            throw new IllegalArgumentException("in a prefix or the name of an object, no part between slashes may be"
                    + " empty, start with a dot, or have a backslash or control character");
        }
        return name;
    }
}
