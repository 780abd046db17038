/**
 * A minimal store of write-once objects, in an S3 bucket or a directory. The continuous backup keeps its data in one.
 *
 * <p>{@code Bucket} is the interface. It offers conditional writes, ranged reads, sorted listings, object versions and
 * S3 Object Lock. {@code Buckets} opens one from a URL or a path, and {@code BucketLocations} decides whether two
 * spellings denote the same bucket.
 *
 * <p>{@code DirectoryBucket} stores one file per object, without versions or locks. {@code S3Bucket} maps the interface
 * to S3 requests, and {@code S3Connection} sends them with the AWS SDK, adding timeouts, retries and error
 * classification. {@code S3Url} and {@code AwsSettings} determine the endpoint and the credentials, and
 * {@code AwsHttpService} makes the SDK use the JDK's HTTP client. The SDK is an optional dependency, loaded only for an
 * S3 URL.
 *
 * <p>This package is not API.
 */
@NullMarked
package io.blockdb.bucket;

import org.jspecify.annotations.NullMarked;
