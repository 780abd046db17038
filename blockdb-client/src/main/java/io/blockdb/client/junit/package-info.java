/**
 * Runs real BlockDB servers in an application's tests. {@link io.blockdb.client.junit.TestServer} starts a server
 * process with an empty database, and works with any test framework. {@link io.blockdb.client.junit.BlockDbExtension}
 * injects such a server, or a client of it, into JUnit 5 tests. The client library does not pull in JUnit, so add that
 * dependency yourself.
 */
@NullMarked
package io.blockdb.client.junit;

import org.jspecify.annotations.NullMarked;
