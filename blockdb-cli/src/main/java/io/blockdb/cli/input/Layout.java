package io.blockdb.cli.input;

import java.nio.charset.Charset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How an imported file is read.
 *
 * @param table null for JSON
 * @param typed the columns that are not text
 * @param titles the lines before the first row, without the header
 */
public record Layout(
        DataFormat format,
        Charset encoding,
        TableSearch.@Nullable Table table,
        List<TypedColumn> typed,
        List<OtherLine> titles) {}
