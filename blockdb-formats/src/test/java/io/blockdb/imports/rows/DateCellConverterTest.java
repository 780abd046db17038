package io.blockdb.imports.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.text.UsageException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class DateCellConverterTest {
    private static void reads(@Nullable String format, String expected, String... cells) {
        for (String cell : cells) {
            assertEquals(expected, new DateCellConverter(format).convert(cell), cell);
        }
    }

    private static void refuses(Class<? extends Exception> how, @Nullable String format, String... cells) {
        DateCellConverter dates = new DateCellConverter(format);
        for (String cell : cells) {
            assertThrows(how, () -> dates.convert(cell), cell);
        }
    }

    @Test
    void aDateWithOneMeaningNeedsNoFormat() {
        reads(null, "2026-03-04", "2026-03-04", "2026/3/4", "4 March 2026", "04-MAR-2026", "Mar 4, 2026");
        reads(null, "2026-03-25", "25.03.2026", "25/03/2026", "3/25/2026");
        reads(null, "2026-03-03", "03/03/2026");
        refuses(AmbiguousCellException.class, null, "03/04/2026", "3.4.2026", "25.03.26", "04-Mar-26", "20260304");
    }

    @Test
    void zoneNames() {
        reads(null, "2026-03-04T09:30:00.123+01:00", "2026-03-04 09:30:00.123 CET");
        reads(null, "2026-07-04T21:30:00-04:00", "Jul 4, 2026 9:30 PM EDT");
        refuses(UsageException.class, null, "2026-03-04 09:30 CST", "2026-03-04 09:30 IST", "2026-03-04 09:30 AMT");
    }

    @Test
    void formats() {
        reads("dd.MM.yyyy", "2026-04-03", "03.04.2026", "3.4.2026", "2026-04-03");
        reads("DD.mm.YYYY", "2026-04-03", "03.04.2026");
        reads("M/d/yyyy", "2026-03-04", "03/04/2026", "3/4/2026");
        reads("yyyyMMdd", "2026-03-04", "20260304");
        reads("ddMMMyy", "2026-03-04", "04MAR26");
        reads("yyyy年M月d日", "2026-03-04", "2026年3月4日");
        reads("dd.MM.yy", "2068-01-02", "02.01.68");
        reads("dd.MM.yy", "1969-01-02", "02.01.69");
        for (String format : List.of("", "dd.MM", "dd.dd.yyyy", "dd.MM.yyy", "%d.%m.%Y", "TT.MM.JJJJ")) {
            assertThrows(UsageException.class, () -> new DateCellConverter(format), format);
        }
    }

    @Test
    void aTimeIsKept() {
        reads("dd.MM.yyyy HH:mm", "2026-04-03T09:05:00", "03.04.2026 9:05", "03.04.2026, 09:05:00");
        reads("MM/dd/yyyy", "2026-03-04T00:30:00", "03/04/2026 12:30 AM");
        reads("MM/dd/yyyy", "2026-03-04T12:30:00", "03/04/2026 12:30 pm");
        reads(null, "2026-03-04T23:59:59.120+01:00", "2026-03-04 23:59:59.120+01", "2026-03-04T23:59:59.120+01:00");
        reads(null, "2026-03-04T10:00:00Z", "2026-03-04T10:00Z", "2026-03-04 10:00:00 UTC");
    }

    @Test
    void formatsOfLogs() {
        String ctime = "EEE MMM dd HH:mm:ss yyyy";
        reads(ctime, "2026-03-01T12:34:56", "Sun Mar 01 12:34:56 2026", "Sun Mar  1 12:34:56 2026");
        reads("EEE MMM dd HH:mm:ss zzz yyyy", "2026-03-01T12:34:56+01:00", "Sun Mar 01 12:34:56 CET 2026");
        reads("EEE MMM d HH:mm:ss yyyy Z", "2026-03-01T12:34:56-05:00", "Sun Mar 1 12:34:56 2026 -0500");
        reads("EEE, dd MMM yyyy HH:mm:ss z", "2026-03-01T12:34:56Z", "Sun, 01 Mar 2026 12:34:56 GMT");
        reads("dd/MMM/yyyy:HH:mm:ss Z", "2026-03-01T12:34:56Z", "01/Mar/2026:12:34:56 +0000");
        reads("EEEE, MMMM d, yyyy", "2026-03-04", "Wednesday, March 4, 2026");
        refuses(
                UsageException.class,
                ctime,
                "Foo Mar 01 12:34:56 2026",
                "Sun Mar 01 12:34:56",
                "Sun Feb 30 12:34:56 2026");
        assertThrows(UsageException.class, () -> new DateCellConverter("MMM dd HH:mm:ss"));
    }

    @Test
    void nothingIsRoundedToADateThatExists() {
        refuses(UsageException.class, "dd.MM.yyyy", "29.02.2026", "31.04.2026", "01.13.2026", "03.04.26", "03/04/2026");
        refuses(UsageException.class, "dd.MM.yy", "03.04.2026");
        refuses(UsageException.class, "yyyyMMdd", "2026034");
        refuses(
                UsageException.class,
                null,
                "2026-02-30",
                "2026-03-04 24:00",
                "2026-03-04 13:00 PM",
                "4 Foo 2026",
                "46085");
    }

    @Test
    void aCellCanShowThatTheFormatIsWrong() {
        refuses(AmbiguousCellException.class, "dd/MM/yyyy", "03/25/2026");
        refuses(AmbiguousCellException.class, "MM.dd.yyyy", "25.03.2026");
    }
}
