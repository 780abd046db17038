package io.blockdb.base;

/**
 * Maps unambiguous time zone abbreviations to UTC offsets. CST, CDT, PST, IST and BST are omitted, because each has
 * several meanings. The list is fixed rather than taken from the JDK, and must never change, because indexes,
 * constraints and the JavaScript client depend on it.
 *
 * @hidden
 */
@Internal
public final class ZoneNames {
    private ZoneNames() {}

    /**
     * Returns the UTC offset of a time zone abbreviation, such as {@code +01:00} for {@code CET}. Any other string is
     * returned unchanged.
     */
    public static String toOffset(String zone) {
        return switch (zone) {
            case "UTC", "GMT", "WET" -> "Z";
            case "CET", "MET", "MEZ", "WEST", "WAT" -> "+01:00";
            case "CEST", "MEST", "MESZ", "EET", "CAT", "SAST" -> "+02:00";
            case "EEST", "EAT" -> "+03:00";
            case "AWST", "HKT", "SGT" -> "+08:00";
            case "JST" -> "+09:00";
            case "ACST" -> "+09:30";
            case "AEST" -> "+10:00";
            case "ACDT" -> "+10:30";
            case "AEDT" -> "+11:00";
            case "NZST" -> "+12:00";
            case "NZDT" -> "+13:00";
            case "EDT" -> "-04:00";
            case "EST" -> "-05:00";
            case "MDT" -> "-06:00";
            case "MST", "PDT" -> "-07:00";
            case "AKDT" -> "-08:00";
            case "AKST" -> "-09:00";
            case "HST" -> "-10:00";
            default -> zone;
        };
    }
}
