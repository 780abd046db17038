package io.blockdb.imports.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.imports.rows.NumberCellConverter.Mark;
import io.blockdb.testing.Seed;
import io.blockdb.text.UsageException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class NumberCellConverterTest {
    private static String read(@Nullable Mark mark, String cell) {
        return new NumberCellConverter(mark).convert(Cells.plain(cell));
    }

    private static void reads(@Nullable Mark mark, String expected, String... cells) {
        for (String cell : cells) {
            assertEquals(expected, read(mark, cell), cell);
        }
    }

    @Test
    void separatorsOfThousands() {
        reads(
                null,
                "1234567.50",
                "1234567.50",
                "1,234,567.50",
                "1'234'567.50",
                "1\u2019234\u2019567.50",
                "12,34,567.50");
        reads(Mark.COMMA, "1234.50", "1.234,50", "1 234,50", "1\u00a0234,50", "1\u202f234,50", "1234,50\u00a0");
        reads(null, "1200000", "1,200,000", "1 200 000");
    }

    @Test
    void signsAndCurrencies() {
        reads(
                null,
                "-4.20",
                "-4.20",
                "4.20-",
                "(4.20)",
                "\u22124.20",
                "- 4.20",
                "-$4.20",
                "$-4.20",
                "($4.20)",
                "$(4.20)");
        reads(
                Mark.COMMA,
                "-4.20",
                "-4,20 €",
                "4,20- EUR",
                "4,20 €-",
                "EUR -4,20",
                "-R$ 4,20",
                "-4,20 zł",
                "(4,20) kr.");
        reads(null, "4.20", "+4.20", "4.20+", "£4.20", "CHF 4.20", "Fr.4.20", "004.20");
        reads(null, "0.00", "-0.00", "(.00)");
        reads(null, "-0.5", "-.5");
        reads(null, "1.5e-07", "1.5e-07");
    }

    @Test
    void aNumberWithTwoMeaningsNeedsAnOption() {
        for (String cell : List.of("12.400", "12,400", "-1.000 €", "4,20", "1.234,50", "1.200.000")) {
            assertThrows(AmbiguousCellException.class, () -> read(null, cell), cell);
        }
        reads(Mark.POINT, "12.400", "12.400");
        reads(Mark.POINT, "12400", "12,400");
        reads(Mark.COMMA, "12400", "12.400");
        reads(Mark.COMMA, "12.400", "12,400");
        reads(null, "-8.025E+01", "-8.025E+01");
        reads(null, "0.125", "0.125");
        reads(null, "1234.567", "1234.567");
    }

    @Test
    void everythingElseIsRefused() {
        String cells = "-|n/a|NaN|1,23.45|1,2345.00|123,45,678.00|1,234 567.00|1.2.3|--5|-5-|(-5)|(5|5%|5 CR|5 S|12.-"
                + "|5k|1 2|$5€|5c|#5|5 6.00|0,123.00|1e1234|2026-03-04|٣|" + "9".repeat(201);
        for (String cell : cells.split("\\|", -1)) {
            assertThrows(UsageException.class, () -> read(Mark.POINT, cell), cell);
        }
        for (String cell : List.of("12.40", "0.400", "1,234.50", "12,-")) {
            assertThrows(UsageException.class, () -> read(Mark.COMMA, cell), cell);
        }
    }

    @Test
    void aColumnHasOneCurrency() {
        NumberCellConverter column = new NumberCellConverter(null);
        assertEquals("5", column.convert("$5"));
        assertEquals("6", column.convert("6"));
        assertThrows(AmbiguousCellException.class, () -> column.convert("€7"));
    }

    @Test
    void whatTheJdkFormatsIsReadWithEveryDigit() {
        Random random = Seed.random();
        for (String language : List.of("en-US", "de-DE", "de-CH", "fr-FR", "sv-SE", "pt-BR")) {
            DecimalFormatSymbols symbols = DecimalFormatSymbols.getInstance(Locale.forLanguageTag(language));
            DecimalFormat format = new DecimalFormat("#,##0", symbols);
            for (int i = 0; i < 200; i++) {
                BigDecimal size = new BigDecimal(new BigInteger(random.nextInt(120), random), random.nextInt(9));
                BigDecimal number = random.nextBoolean() ? size : size.negate();
                format.setMinimumFractionDigits(number.scale());
                reads(
                        symbols.getDecimalSeparator() == ',' ? Mark.COMMA : Mark.POINT,
                        number.toPlainString(),
                        format.format(number));
            }
        }
    }
}
