package io.blockdb.postgres.authors;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TransactionAuthorTest {

    private static String author(String mark, String... messages) {
        TransactionAuthor author = new TransactionAuthor(Pattern.compile("marked"));
        for (String message : messages) {
            author.add(Claim.of(message.replace('\'', '"'), message.startsWith("{'login'")));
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
        assertEquals("/a%2Fb", author("", "{'user':'a/b'}"));
        assertEquals("/several%20users", author("", "{'user':'several users'}"));
        assertEquals("/%23unreadable", author("", "{'user':'#unreadable'}"));
    }

    @Test
    void theMessageWinsOverTheSettingAndTheSettingOverTheLogin() {
        String login = "{'login':'app','user':''}";
        String setting = "{'login':'app','user':'bob'}";
        assertEquals("/ann", author("", login, "{'user':'ann'}", setting));
        assertEquals("/bob#T-1", author("", "{'user':null,'reference':'T-1'}", setting));
        assertEquals("/app#database login | also T-1 | marked", author("marked", "{'reference':'T-1'}", login));
        assertEquals("/app#database login", author("", "{'user':", login));
        assertEquals("/several users", author("", login, "{'login':'app','user':'app'}"));
    }

    @Test
    void noUserOfTheApplicationPassesForALogin() {
        assertEquals("/ann", author("", "{'user':'ann','reference':'database login'}"));
        assertEquals("/ann", author("", "{'user':'ann','reference':'database login | also T-1'}"));
        assertEquals("", author("", "{'user':null,'login':'ann'}"));
    }
}
