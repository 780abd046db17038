package io.blockdb.records;

import io.blockdb.client.Key;
import org.jspecify.annotations.Nullable;

/**
 * An encoded put or delete.
 *
 * @param value null for a delete
 * @param expected the version that the record must have; null for any
 */
record Write(Key key, byte @Nullable [] value, @Nullable Long expected) {}
