package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.text.UsageException;
import java.util.Locale;

/** The name of a follower, from which its slot, its publication and its own tables get theirs. */
record FollowerName(String text) {

    static final String POSITION_SUFFIX = "_position";
    private static final int LENGTH_MAX = 50;

    FollowerName {
        if (!text.matches("[a-z0-9][a-z0-9_]*") || text.length() > LENGTH_MAX) {
            throw new UsageException("--name: expected up to " + LENGTH_MAX
                    + " small letters, digits and _, with no _ at the start; found '" + text + "'");
        }
    }

    static FollowerName ofDatabase(String database) {
        return new FollowerName(database.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "_"));
    }

    /** The name of both the slot and the publication. It needs no quotes. */
    String inSource() {
        return "blockdb_" + text;
    }

    TableName transactions() {
        return TableName.of(text + "_transactions");
    }

    TableName position() {
        return TableName.of(text + POSITION_SUFFIX);
    }
}
