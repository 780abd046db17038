package io.blockdb.client;

import org.jspecify.annotations.Nullable;

/**
 * A page of a search. Nothing proves that it is complete.
 *
 * @param page the rows, and the cursor for the next page
 * @param index the index that the server used; null if it read the table
 * @param examined how many entries the server read
 */
public record Found(Page<Row> page, @Nullable String index, long examined) {}
