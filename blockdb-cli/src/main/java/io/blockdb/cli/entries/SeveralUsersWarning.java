package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.SeveralUsers;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.RecordChange;
import java.util.List;

/** Warns once if the list of one author has a change that may be another user's. */
final class SeveralUsersWarning {
    private final ErrorOutput messages;
    private final List<String> wanted;
    private boolean warned;

    SeveralUsersWarning(ErrorOutput messages, List<String> wanted) {
        this.messages = messages;
        this.wanted = wanted;
    }

    void check(RecordChange change) {
        if (!warned
                && !wanted.isEmpty()
                && change.events().stream()
                        .anyMatch(event ->
                                SeveralUsers.is(Author.parse(event.author()).endUser()))) {
            warned = true;
            messages.warning("a change by 'several users' may be the work of any user of its transaction."
                    + " 'follow --show XID' prints each row's users");
        }
    }
}
