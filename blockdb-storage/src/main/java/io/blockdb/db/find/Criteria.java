package io.blockdb.db.find;

import io.blockdb.base.TableName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@code Query} with its conditions and its order parsed. */
public record Criteria(
        TableName table,
        List<FieldRange> ranges,
        List<SortField> sortFields,
        int limit,
        long scanMax,
        boolean isCounting,
        byte @Nullable [] after) {}
