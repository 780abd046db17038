package io.blockdb.server.disclosure;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import java.util.List;

/** The callers, one for each kind of rights. The protected table is {@code redis}, because all protocols reach it. */
enum User {
    ANONYMOUS,
    NO_GRANTS,
    OTHER_TABLE(Grant.of(Role.READER, TableName.of("other")), Grant.of(Role.WRITER, TableName.of("other"))),
    WRITER(Grant.of(Role.WRITER)),
    READER(Grant.of(Role.READER, TableName.of("redis")), Grant.of(Role.READER, TableName.of("once"))),
    READER_AND_WRITER_OF_ALL(Grant.of(Role.READER), Grant.of(Role.WRITER)),
    AUDITOR(Grant.of(Role.AUDITOR)),
    /** Has rights to values and to the ledger, which must not add up to the values of the protected table. */
    AUDITOR_AND_OTHER_TABLE(Grant.of(Role.AUDITOR), Grant.of(Role.READER, TableName.of("other"))),
    /** Calls last, so the others still find what it removes. */
    ADMIN(Grant.of(Role.ADMIN));

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    final List<Grant> grants;

    User(Grant... grants) {
        this.grants = List.of(grants);
    }
}
