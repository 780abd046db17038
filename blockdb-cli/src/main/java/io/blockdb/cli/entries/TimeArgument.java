package io.blockdb.cli.entries;

import io.blockdb.base.TimeText;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a time, such as 2026-12-31T23:59:59Z, as microseconds since the Unix epoch. */
final class TimeArgument implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
        try {
            return TimeText.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
