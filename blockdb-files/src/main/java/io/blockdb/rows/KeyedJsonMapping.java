package io.blockdb.rows;

import io.blockdb.base.TableName;
import io.blockdb.input.KeyFields;
import io.blockdb.input.KeyTemplate;
import io.blockdb.input.ObjectParser;
import io.blockdb.text.Encoding;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON objects with any fields. The key is made of some fields. The value is one field, or the whole object as it
 * is written.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyedJsonMapping implements JsonOperations.Mapping {
    private final TableName table;
    private final KeyFields fields;
    private final @Nullable String valueField;

    /** @param valueField the field that is the value; null: the whole object */
    KeyedJsonMapping(TableName table, KeyTemplate key, @Nullable String valueField) {
        this.table = table;
        this.fields = new KeyFields(ObjectParser.OF_FILES, key, valueField);
        this.valueField = valueField;
    }

    @Override
    public InputLine map(long number, String line) throws IOException {
        String key = fields.key(number, line);
        String value = valueField == null ? line.strip() : fields.required(valueField);
        return new OperationLine(
                number,
                false,
                table,
                WriteLimits.key(Encoding.TEXT.decode("the key", key)),
                WriteLimits.value(Encoding.TEXT.decode("the value", value)),
                0);
    }
}
