package io.blockdb.postgres.authors;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TransactionAuthorTest {

    private static final String TRIGGER = "trigger: ";

    private static String author(String mark, String... messages) {
        TransactionAuthor author = new TransactionAuthor(Pattern.compile("marked"));
        for (String message : messages) {
            String text = message.replace('\'', '"');
            if (text.startsWith(TRIGGER)) {
                Claim claim = Claim.ofTrigger("7, " + text.substring(TRIGGER.length()));
                author.add(claim);
                author.addUserOfChange(claim);
            } else {
                author.add(Claim.ofApplication(text));
            }
        }
        return author.withMark(mark).toString();
    }

    @Test
    void aMessageWithoutAnotherUserChangesNothing() {
        for (String other :
                List.of("{'user':'ann'}", "{'user':null}", "{'user':''}", "{'a':{'user':'bob'}}", "text", "")) {
            assertEquals("/ann", author("", other, "{'user':'ann'}", other), other);
        }
    }

    @Test
    void anUnusableNameIsStillAnotherUser() {
        for (String other : List.of(
                "{'user':{'id':7}}", "{'user':'m\ufffdller'}", "{'user':'O'Brien'}", "{'why':'cu", "{'user':", "{")) {

            assertEquals("", author("", other), other);
            assertEquals("/several users", author("", other, "{'user':'ann'}"), other);
        }
    }

    @Test
    void aCutMessageKeepsItsUser() {
        assertEquals("/ann#7", author("", "{'user':'ann','reference':7,'why':'cu"));
    }

    @Test
    void referencesAreJoinedAsFarAsTheyFit() {
        String first = "{'user':'ann','reference':'T-1'}";
        String longest = "{'user':'ann','reference':'" + "x".repeat(100) + "'}";
        assertEquals("/ann#T-1 | also T-2", author("", first, "{'reference':'marked'}", "{'reference':'T-2'}", first));
        assertEquals("/ann#T-1 | also others | marked", author("marked", first, longest));
        assertEquals("/ann#| marked", author("marked", longest));
        assertEquals("/ann#| also others", author("", longest, first));
    }

    @Test
    void anyNameGivesAnAuthor() {
        assertEquals("/Eve\" %23EXT#database login", author("", TRIGGER + "'Eve'' #EXT' "));
        assertEquals("/a%2Fb", author("", "{'user':'a/b'}"));
        assertEquals("/several%20users", author("", "{'user':'several users'}"));
        assertEquals("/%23unreadable", author("", "{'user':'#unreadable'}"));
    }

    @Test
    void theMessageWinsOverTheSettingAndTheSettingOverTheLogin() {
        String login = TRIGGER + "app ";
        String setting = TRIGGER + "app bob";
        assertEquals("/bob", author("", login, "{'user':'bob','reference':'overrules another user'}", setting));
        assertEquals("/ann#overrules another user", author("", login, "{'user':'ann'}", setting));
        assertEquals("/bob#T-1", author("", "{'user':null,'reference':'T-1'}", setting));
        assertEquals("/app#database login | also T-1 | marked", author("marked", "{'reference':'T-1'}", login));
        assertEquals("/app#database login", author("", "{'user':", login));
        assertEquals("/several users", author("", login, TRIGGER + "app app"));
        assertEquals("/several users", author("", login, TRIGGER));
    }

    @Test
    void aFalseMessageCannotReplaceTheLogin() {
        TransactionAuthor author = new TransactionAuthor(Pattern.compile("marked"));
        Claim forged = Claim.ofTrigger("7, bob ");
        author.add(Claim.ofTrigger("7, eve "));
        author.add(forged);
        author.addUserOfChange(forged);
        assertEquals("/several users", author.withMark("").toString());
    }

    @Test
    void noUserOfTheApplicationPassesForALogin() {
        assertEquals("/ann", author("", "{'user':'ann','reference':'database login'}"));
        assertEquals("/ann", author("", "{'user':'ann','reference':'database login | also T-1'}"));
        assertEquals("/b\" c", author("", TRIGGER + "'A' b' c"));
    }
}
