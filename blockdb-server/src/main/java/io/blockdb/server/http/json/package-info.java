/**
 * The JSON formats of the HTTP API's requests and responses.
 *
 * <p>{@code WriteRequest} parses the bodies of put and batch, and {@code JsonBody} the flat bodies of most other
 * routes. {@code NameValidator} validates keys and table names, and {@code JsonByteEncoding} converts keys and values
 * to and from strings. Invalid input raises an {@code HttpProblem}, which becomes the error response.
 *
 * <p>{@code Json} has the basic helpers for Jackson's streaming API. {@code EntryJson}, {@code DiffJson} and
 * {@code SearchResultJson} write results with it. Only {@code RecordJson}, which serialises reports, uses Jackson
 * databind. {@code PaginationCursor} encodes where the next page of a result begins.
 */
@NullMarked
package io.blockdb.server.http.json;

import org.jspecify.annotations.NullMarked;
