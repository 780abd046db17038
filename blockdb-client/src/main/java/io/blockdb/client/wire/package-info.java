/**
 * BlockDB's HTTP interface, as the client and the command line share it. The classes named {@code …Calls} build
 * requests and parse answers. {@code RetryingCall} decides what is repeated, and a {@code Transport} carries it. Not
 * part of the API: it may change in any version.
 */
@NullMarked
package io.blockdb.client.wire;

import org.jspecify.annotations.NullMarked;
