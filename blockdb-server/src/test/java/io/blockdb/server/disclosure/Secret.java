package io.blockdb.server.disclosure;

import java.util.Locale;

/** The fields that the manual protects, and who may see them. */
enum Secret {
    VALUE,
    SALT,
    KEY,
    END_USER,
    RULE,
    INDEX,
    MESSAGE,
    ERASURE_REASON,
    HOLD_PREFIX,
    HOLD_REASON,
    RELEASE_REASON,
    AUTHOR_NAME,
    TOKEN_LABEL,
    ERASED_VALUE,
    PASSWORD,
    TOKEN,
    /** The values of {@code _credentials}, and the hashes in them. */
    CREDENTIAL,
    /** The values of {@code _parts}. */
    PART,
    PRIVATE_KEY,
    SERVER_SECRET,
    /** A key that somebody has asked for. Only the log of reads has it. */
    LOGGED_READ;

    /** The text to plant, where the test can choose it. */
    String marker() {
        return "zq" + name().toLowerCase(Locale.ROOT).replace("_", "") + "marker";
    }

    boolean isFor(User user) {
        boolean reads = user == User.READER || user == User.READER_AND_WRITER_OF_ALL || user == User.ADMIN;
        boolean audits = user == User.AUDITOR || user == User.AUDITOR_AND_OTHER_TABLE || user == User.ADMIN;
        return switch (this) {
            case VALUE, SALT, MESSAGE -> reads;
            case KEY, END_USER, INDEX -> reads || audits;
            case RULE -> reads || audits || user == User.WRITER;
            case ERASURE_REASON, HOLD_PREFIX, HOLD_REASON, RELEASE_REASON, AUTHOR_NAME, TOKEN_LABEL -> audits;
            case ERASED_VALUE, PASSWORD, TOKEN, CREDENTIAL, PART, PRIVATE_KEY, SERVER_SECRET, LOGGED_READ -> false;
        };
    }
}
