package io.blockdb.records;

import io.blockdb.client.Key;
import org.jspecify.annotations.Nullable;

/**
 * A put or a delete of a record, with its value already encoded.
 *
 * @param value the encoded value; null for a delete
 * @param expected the version that the record must have, which may be {@link Version#ABSENT}; null for no condition
 */
record Write(Key key, byte @Nullable [] value, @Nullable Long expected) {}
