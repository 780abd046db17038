/**
 * Networking code that the HTTP, gRPC and Redis servers share.
 *
 * <p>{@code SharedPortResources} bundles what HTTP and gRPC need for their common port: the thread pool, the
 * concurrency limits ({@code RequestLimits}), the request log ({@code RequestLog}) and the client address resolution
 * ({@code TrustedProxies}). The HTTP server hands gRPC connections over through {@code Http2Protocol}.
 *
 * <p>{@code ChunkedBytes} and {@code SlicingEndPoint} keep large responses from needing large buffers, and
 * {@code WriteResponseExecutor} bounds the threads that respond after a group commit. {@code TlsContext} configures TLS
 * for Jetty, and {@code InputSanitizer} makes client input safe to quote.
 */
@NullMarked
package io.blockdb.server.net;

import org.jspecify.annotations.NullMarked;
